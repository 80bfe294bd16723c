// SPDX-License-Identifier: Apache-2.0
//
// Attributes are the key-value pairs on spans and log records. Functions take a Field, a view of the caller's data, so
// that nothing is copied unless it is recorded. Recorded data is stored as an Attribute, which owns its strings.
//
//   span.set("order_id", id);
//   log::info("order stored", {{"order_id", id}, {"total_cents", total}});
#pragma once

#include <concepts>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "skerry/async/internal/lifetime.h"
#include "skerry/base/internal/type_mapping.h"

namespace skerry::telemetry {

/// A non-owning attribute value. Valid only within the expression that creates it.
class FieldValue {
 public:
  using Variant = std::variant<bool, std::int64_t, double, std::string_view>;

  template <class T>
    requires std::same_as<T, bool>
  FieldValue(T value) : value_(value) {}
  /// Values above the int64 maximum are clamped, because OTLP has no unsigned integers.
  template <std::integral T>
    requires(!std::same_as<T, bool>)
  FieldValue(T value) : value_(clamp(value)) {}
  FieldValue(std::floating_point auto value) : value_(static_cast<double>(value)) {}
  template <class T>
    requires std::convertible_to<const T&, std::string_view> && (!std::is_arithmetic_v<T>)
  FieldValue(const T& text) : value_(std::string_view(text)) {}
  /// A time, a UUID, a described enum or another value that is a string in JSON. Leave out `text`, which holds it.
  template <skerry::internal::HasValueText T>
  FieldValue(const T& value, std::string&& text SKERRY_LIFETIME_BOUND = {})
      : value_(std::string_view(text = skerry::internal::text_of_value(value))) {}

  const Variant& variant() const { return value_; }

 private:
  template <class T>
  static std::int64_t clamp(T value) {
    if (std::cmp_greater(value, std::numeric_limits<std::int64_t>::max())) {
      return std::numeric_limits<std::int64_t>::max();
    }
    return static_cast<std::int64_t>(value);
  }

  Variant value_;
};

/// A non-owning key-value pair.
struct Field {
  std::string_view key;
  FieldValue value;
};

/// An attribute value that owns its string.
using AttributeValue = std::variant<bool, std::int64_t, double, std::string>;

struct Attribute {
  std::string key;
  AttributeValue value;

  friend bool operator==(const Attribute&, const Attribute&) = default;
};

/// Longer keys and values are truncated at a character boundary.
inline constexpr std::size_t kMaxAttributeBytes = 4096;

/// Returns an owning copy of the field, with strings truncated to kMaxAttributeBytes and converted to valid UTF-8.
Attribute to_attribute(const Field& field);
AttributeValue to_attribute_value(const FieldValue& value);

/// Truncates `text` to `limit` bytes at a character boundary, then replaces invalid UTF-8. The result has at most 3 *
/// limit bytes.
std::string bounded_text(std::string_view text, std::size_t limit);

/// Estimates the attribute's memory use.
std::size_t memory_bytes(const Attribute& attribute);

}  // namespace skerry::telemetry
