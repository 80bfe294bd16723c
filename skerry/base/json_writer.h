// SPDX-License-Identifier: Apache-2.0
//
// JsonWriter is a streaming JSON serializer, for responses that are too large to build as a tree first.
//
//   JsonWriter json;
//   json.begin_object().key("data").begin_array().value("a").value(1).end_array().end_object();
//   std::string text = std::move(json).text();  // {"data":["a",1]}
#pragma once

#include <charconv>
#include <concepts>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "skerry/base/utf8.h"

namespace skerry {
namespace internal {
class WrittenJson;
}

/// The caller must alternate keys and values in objects, and close every object and array. Not thread-safe.
class JsonWriter {
 public:
  explicit JsonWriter(BrokenUtf8 broken = BrokenUtf8::kRepair) : broken_(broken) {}

  JsonWriter& begin_object() { return open('{'); }
  JsonWriter& end_object() { return close('}'); }
  JsonWriter& begin_array() { return open('['); }
  JsonWriter& end_array() { return close(']'); }
  JsonWriter& key(std::string_view name);
  JsonWriter& value(std::string_view text);
  JsonWriter& value(const char* text) { return value(std::string_view(text)); }
  JsonWriter& value(std::same_as<bool> auto flag) { return raw(flag ? "true" : "false"); }
  template <std::integral T>
    requires(!std::same_as<T, bool>)
  JsonWriter& value(T number) {
    constexpr std::size_t kMaxBytes = std::numeric_limits<T>::digits10 + 2;
    char* const digits = begin_item(kMaxBytes);
    return end_item(std::to_chars(digits, digits + kMaxBytes, number).ptr);
  }
  /// Writes NaN and infinity as strings, because JSON has no numbers for them.
  JsonWriter& value(double number);
  JsonWriter& null() { return raw("null"); }
  /// Writes `json` verbatim.
  JsonWriter& raw(std::string_view json);

  std::string text() && {
    buffer_.resize(std::exchange(size_, 0));
    return std::move(buffer_);
  }
  std::size_t size() const { return size_; }

 private:
  friend class internal::WrittenJson;

  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  /// Returns the end of the text, with room for `bytes` behind it.
  char* room_for(std::size_t bytes);
  void grow(std::size_t bytes);
  /// Like room_for(), after a comma if one is needed.
  char* begin_item(std::size_t bytes);
  JsonWriter& end_item(const char* end) {
    size_ = static_cast<std::size_t>(end - buffer_.data());
    return *this;
  }
  /// Returns the end of the string, with room for one more byte.
  char* write_string(std::string_view text);

  // The text is the first size_ bytes. Appending to a std::string would check its capacity for every piece.
  std::string buffer_;
  std::size_t size_ = 0;
  const BrokenUtf8 broken_;
  const char* unreadable_ = nullptr;
};

}  // namespace skerry
