// SPDX-License-Identifier: Apache-2.0
//
// A reply of a Redis server. The accessors work for RESP2 and RESP3 alike. Those for text and aggregates return an
// empty value for another type.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/base/error.h"
#include "skerry/base/result.h"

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

  /// The bytes of a string or an error, or the digits of a number. A boolean is "1" or "0".
  const std::string& text() const& { return text_; }
  std::string text() && { return std::move(text_); }
  /// The value of an integer or a boolean, or of a double or string that holds an integer. Fails with NOT_FOUND for a
  /// null reply, with error() for an error reply, and with FAILED_PRECONDITION for any other value, such as "12.50".
  Result<std::int64_t> to_integer() const;
  /// The value of a number, a boolean, or a string that holds a number. Fails like to_integer().
  Result<double> to_real() const;
  /// Like to_integer() and to_real(), for a command that answers with a number. A null reply is 0, as a missing key is
  /// for INCR. Any other reply that is no such number is a panic, which fails the request.
  std::int64_t integer() const;
  double real() const;

  /// The elements of an aggregate. In a map, keys and values alternate.
  const std::vector<Reply>& elements() const& { return elements_; }
  std::vector<Reply> elements() && { return std::move(elements_); }
  /// Returns a null reply if the index is out of range.
  const Reply& operator[](std::size_t index) const;
  /// The entries of a map, of an array of alternating keys and values, or of an array of pairs. Commands such as ZRANGE
  /// WITHSCORES and XREAD use one of these shapes in RESP2 and another in RESP3.
  std::vector<std::pair<Reply, Reply>> pairs() const;
  /// Looks up a key among the pairs(). Returns a null reply if it is missing.
  const Reply& field(std::string_view key) const;

  /// The first word of an error, such as "WRONGTYPE".
  std::string_view error_prefix() const;
  /// Converts an error reply. The detail "redis_error" holds its prefix.
  Error error() const;

  bool operator==(const Reply& other) const;

 private:
  friend class internal::ReplyParser;

  Type type_ = Type::kNull;
  std::string text_;
  std::vector<Reply> elements_;
};

}  // namespace skerry::redis
