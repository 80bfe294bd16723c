// SPDX-License-Identifier: Apache-2.0
//
// The values that Go templates work with, and how Go's fmt package prints them.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "platform/collector/metrics/labels.h"

namespace skerry::platform::collector {

struct TemplateTime {
  /// Since 1970.
  std::int64_t seconds = 0;
  std::int64_t nanoseconds = 0;
  /// The zone's offset from UTC, in seconds.
  std::int64_t offset = 0;
};

/// Immutable and cheap to copy, unless it is a long string.
struct TemplateValue {
  /// A missing key is the empty string.
  using Map = std::shared_ptr<const Labels>;
  using List = std::shared_ptr<const std::vector<TemplateValue>>;
  /// A missing field is an error.
  using Record = std::shared_ptr<const std::map<std::string, TemplateValue, std::less<>>>;

  std::variant<std::monostate, bool, std::int64_t, double, std::string, Map, List, Record, TemplateTime,
               std::chrono::nanoseconds>
      data;

  template <class T>
  const T* as() const {
    return std::get_if<T>(&data);
  }
};

TemplateValue map_value(Labels labels);
TemplateValue list_value(std::vector<TemplateValue> elements);
TemplateValue record_value(std::map<std::string, TemplateValue, std::less<>> fields);
/// One element of a query result: a record with the fields Labels and Value.
TemplateValue sample_value(Labels labels, double value);

/// False for nil, false, zero, and anything empty.
bool is_true(const TemplateValue& value);
/// The name that Go's error messages use, such as "float64".
std::string_view type_name(const TemplateValue& value);
/// Formats like %v.
std::string value_text(const TemplateValue& value);
/// Formats like fmt.Sprintf, including its markers for wrong arguments, such as "%!d(float64=1.5)". Stops
/// once the result is longer than `max_bytes`.
std::string go_sprintf(std::string_view format, std::span<const TemplateValue> arguments, std::size_t max_bytes);

}  // namespace skerry::platform::collector
