// SPDX-License-Identifier: Apache-2.0
//
// The labels that identify a series, and the matchers that select series by their labels.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace re2 {
class RE2;
}

namespace skerry::platform::collector {

inline constexpr std::string_view kMetricNameLabel = "__name__";

struct Label {
  std::string name;
  std::string value;
  friend std::strong_ordering operator<=>(const Label&, const Label&) = default;
};

/// Sorted by name, without duplicates. A label with an empty value is the same as no label.
class Labels {
 public:
  Labels() = default;
  /// If a name occurs more than once, its last value counts.
  explicit Labels(std::vector<Label> labels);
  Labels(std::initializer_list<Label> labels) : Labels(std::vector<Label>(labels)) {}

  /// Returns the value, or an empty string.
  std::string_view get(std::string_view name) const;
  /// An empty value removes the label.
  void set(std::string_view name, std::string_view value);

  auto begin() const { return labels_.begin(); }
  auto end() const { return labels_.end(); }
  std::size_t size() const { return labels_.size(); }
  bool empty() const { return labels_.empty(); }

  /// An estimate of what the labels take on the heap.
  std::size_t memory_bytes() const;
  /// Returns `{a="1", b="2"}`.
  std::string to_string() const;
  friend std::strong_ordering operator<=>(const Labels&, const Labels&) = default;

 private:
  std::vector<Label> labels_;
};

struct HashLabels {
  std::size_t operator()(const Labels& labels) const;
};

/// One condition of a selector, such as job=~"api|web". Cheap to copy.
class Matcher {
 public:
  enum class Type : std::uint8_t { kEqual, kNotEqual, kRegex, kNotRegex };

  /// Fails with INVALID_ARGUMENT for an invalid regular expression. Expressions must match the whole value.
  static Result<Matcher> make(Type type, std::string name, std::string value);
  static Matcher equal(std::string name, std::string value);

  Type type() const { return type_; }
  const std::string& name() const { return name_; }
  const std::string& value() const { return value_; }
  bool matches(std::string_view value) const;

 private:
  Matcher(Type type, std::string name, std::string value);

  Type type_;
  std::string name_;
  std::string value_;
  std::shared_ptr<const re2::RE2> regex_;
};

bool matches_all(std::span<const Matcher> matchers, const Labels& labels);

}  // namespace skerry::platform::collector
