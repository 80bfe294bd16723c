// SPDX-License-Identifier: Apache-2.0
//
// A reply of a Redis server. The accessors work for RESP2 and RESP3 alike, and return an empty value for another type.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/error.h"

namespace skerry::redis {

namespace internal {
class ReplyParser;
}

class Reply {
 public:
  /// kString covers simple, bulk and verbatim strings, and big numbers.
  enum class Type : std::uint8_t { kNull, kString, kError, kInteger, kDouble, kBoolean, kArray, kSet, kMap, kPush };

  Type type() const { return type_; }
  bool is_null() const { return type_ == Type::kNull; }
  bool is_error() const { return type_ == Type::kError; }

  /// The bytes of a string, an error or a double.
  const std::string& text() const& { return text_; }
  std::string text() && { return std::move(text_); }
  /// The value of an integer, a boolean, or a string that holds an integer.
  std::int64_t integer() const;
  /// The value of a double, an integer, or a string that holds a number.
  double real() const;

  /// The elements of an aggregate. In a map, keys and values alternate.
  const std::vector<Reply>& elements() const& { return elements_; }
  std::vector<Reply> elements() && { return std::move(elements_); }
  /// Returns a null reply if the index is out of range.
  const Reply& operator[](std::size_t index) const;
  /// Looks up a key in a map, or in an array of alternating keys and values. Returns a null reply if it is missing.
  const Reply& field(std::string_view key) const;

  /// The first word of an error, such as "WRONGTYPE".
  std::string_view error_prefix() const;
  /// Converts an error reply. The detail "redis_error" holds its prefix.
  Error error() const;

  bool operator==(const Reply& other) const;

 private:
  friend class internal::ReplyParser;

  Type type_ = Type::kNull;
  std::int64_t integer_ = 0;
  std::string text_;
  std::vector<Reply> elements_;
};

}  // namespace skerry::redis
