// SPDX-License-Identifier: Apache-2.0
//
// The syntax tree of a PromQL expression.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "platform/collector/metrics/promql/engine.h"

namespace skerry::platform::collector::promql {

struct Function;

/// In four groups: arithmetic, comparisons, the trimming of histograms, and set operators.
enum class Operator : std::uint8_t {
  kAdd,
  kSubtract,
  kMultiply,
  kDivide,
  kModulo,
  kPower,
  kAtan2,
  kEqual,
  kNotEqual,
  kLess,
  kLessOrEqual,
  kGreater,
  kGreaterOrEqual,
  kKeepBelow,
  kKeepAbove,
  kAnd,
  kOr,
  kUnless,
};

inline bool is_arithmetic(Operator op) { return op < Operator::kEqual; }
inline bool is_set_operator(Operator op) { return op >= Operator::kAnd; }
inline bool is_comparison(Operator op) { return op >= Operator::kEqual && op <= Operator::kGreaterOrEqual; }
inline bool is_trim(Operator op) { return op == Operator::kKeepBelow || op == Operator::kKeepAbove; }

enum class Aggregator : std::uint8_t {
  kSum,
  kAvg,
  kMin,
  kMax,
  kCount,
  kGroup,
  kStddev,
  kStdvar,
  kQuantile,
  kCountValues,
  kTopk,
  kBottomk,
  kLimitk,
};

/// Whether the result is some of the series, with all their labels.
inline bool picks_series(Aggregator aggregator) { return aggregator >= Aggregator::kTopk; }

/// The labels by which series are grouped or matched.
struct Grouping {
  /// True for `by` and `on`. False for `without` and `ignoring`, which also leave out the metric name.
  bool keep = false;
  std::vector<std::string> names = {};
};

enum class Cardinality : std::uint8_t { kOneToOne, kManyToOne, kOneToMany };

/// What the @ modifier sets the evaluation time to.
enum class Anchor : std::uint8_t { kNone, kTime, kStart, kEnd };

struct Node {
  enum class Kind : std::uint8_t { kNumber, kString, kSelector, kSubquery, kNegation, kBinary, kAggregation, kCall };

  Kind kind = Kind::kNumber;
  ValueType type = ValueType::kScalar;
  /// The offset in the expression's text, in bytes.
  std::size_t position = 0;
  /// Operands or arguments. The last child of an aggregation is its vector.
  std::vector<Node> children = {};
  std::size_t depth = 1;
  bool parenthesized = false;

  double number = 0;
  std::string text = {};

  // Selectors and subqueries. All times are in milliseconds, and a step of 0 means the default.
  std::vector<Matcher> matchers = {};
  std::int64_t range = 0;
  std::int64_t step = 0;
  std::int64_t offset = 0;
  bool has_offset = false;
  Anchor anchor = Anchor::kNone;
  Timestamp at = 0;

  // Binary operators and aggregations.
  Operator op = Operator::kAdd;
  bool returns_bool = false;
  Cardinality cardinality = Cardinality::kOneToOne;
  /// The labels that group_left or group_right copies from the "one" side.
  std::vector<std::string> included = {};
  Grouping grouping = {};
  Aggregator aggregator = Aggregator::kSum;
  /// Aggregations with the same text have the same number. It is 0 for other nodes.
  std::size_t spelling = 0;

  const Function* function = nullptr;
};

}  // namespace skerry::platform::collector::promql
