// SPDX-License-Identifier: Apache-2.0
//
// The PromQL engine. It follows Prometheus 3, with classic and native histograms. Parse an expression once and
// evaluate it as often as needed. Queries read from disk and use the processor, so tasks call them through blocking().
//
//   Result<Expression> expression = Expression::parse("sum by (job) (rate(requests_total[5m]))");
//   Result<QueryResult> result = instant_query(storage, *expression, now);
//   for (const Series& series : result->series) use(series.labels, series.samples.front().value);
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/labels.h"
#include "platform/collector/metrics/series_storage.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector::promql {

struct Node;

/// An instant vector is a kVector, and a range vector is a kMatrix.
enum class ValueType : std::uint8_t { kScalar, kVector, kMatrix, kString };

/// A parsed and type-checked expression. Immutable, thread-safe and cheap to copy.
class Expression {
 public:
  /// Fails with INVALID_ARGUMENT and a message that starts with the line and column: "1:5: parse error: ...".
  static Result<Expression> parse(std::string_view text);

  const std::string& text() const { return text_; }
  ValueType type() const;
  /// The matchers of each selector in the expression, from left to right. The metric name is a matcher too.
  std::vector<std::vector<Matcher>> selectors() const;
  const Node& root() const { return *root_; }

 private:
  Expression(std::string text, std::shared_ptr<const Node> root);

  std::string text_;
  std::shared_ptr<const Node> root_;
};

/// Parses a series selector such as `up{job="api"}`. Fails like Expression::parse.
Result<std::vector<Matcher>> parse_selector(std::string_view text);

struct Series {
  Labels labels;
  std::vector<Sample> samples;
  /// Empty if all samples are floats. Otherwise it has an element for each sample, which is null for a float. The value
  /// of a histogram's sample is its count.
  std::vector<HistogramPtr> histograms = {};
};

struct QueryResult {
  ValueType type = ValueType::kVector;
  /// A vector has one sample in each series. A scalar is one series with one sample and no labels. Series are sorted by
  /// their labels, unless an instant query asks for another order (sort, topk).
  std::vector<Series> series = {};
  /// The value of a kString result.
  std::string text = {};
  /// Remarks for the author of the query, such as a quantile outside 0 to 1.
  std::vector<std::string> warnings = {};
  std::vector<std::string> infos = {};
};

struct QueryOptions {
  /// How far an instant selector looks back for a sample.
  std::chrono::milliseconds lookback_delta = std::chrono::minutes(5);
  /// The step of a subquery that names none, such as `[1h:]`.
  std::chrono::milliseconds subquery_step = std::chrono::minutes(1);
  /// The number of values that a query may hold in memory at once.
  std::size_t max_samples = 50'000'000;
  std::chrono::milliseconds timeout = std::chrono::minutes(2);
  /// If not null, the query stops soon after another thread sets the flag.
  const std::atomic<bool>* cancelled = nullptr;
  /// The memory for values, labels and what is read from the storage. 0 stands for the storage's max_query_bytes().
  std::size_t max_bytes = 0;
};

/// Evaluates the expression at one time. Fails with RESOURCE_EXHAUSTED above `max_samples` or `max_bytes`,
/// DEADLINE_EXCEEDED, CANCELLED, FAILED_PRECONDITION if the data does not suit the expression (such as many-to-many
/// matching), or the storage's error.
Result<QueryResult> instant_query(const SeriesStorage& storage, const Expression& expression, Timestamp time,
                                  const QueryOptions& options = {});

/// Evaluates the expression at `range.from`, and then every `step` up to `range.to`. The result is a matrix. Fails like
/// instant_query, and with INVALID_ARGUMENT for an invalid range or step, or if the expression is a string or a matrix.
Result<QueryResult> range_query(const SeriesStorage& storage, const Expression& expression, TimeRange range,
                                std::chrono::milliseconds step, const QueryOptions& options = {});

}  // namespace skerry::platform::collector::promql
