// SPDX-License-Identifier: Apache-2.0
//
// JsonWriter is a streaming JSON serializer, for responses that are too large to build as a tree first.
//
//   JsonWriter json;
//   json.begin_object().key("data").begin_array().value("a").value(1).end_array().end_object();
//   std::string text = std::move(json).text();  // {"data":["a",1]}
#pragma once

#include <array>
#include <charconv>
#include <concepts>
#include <limits>
#include <string>
#include <string_view>

#include "skerry/base/utf8.h"

namespace skerry {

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
    std::array<char, std::numeric_limits<T>::digits10 + 2> digits;
    char* const end = std::to_chars(digits.data(), digits.data() + digits.size(), number).ptr;
    return raw({digits.data(), end});
  }
  /// Writes NaN and infinity as strings, because JSON has no numbers for them.
  JsonWriter& value(double number);
  JsonWriter& null() { return raw("null"); }
  /// Writes `json` verbatim.
  JsonWriter& raw(std::string_view json);

  std::string text() && { return std::move(text_); }
  std::size_t size() const { return text_.size(); }

 private:
  JsonWriter& open(char bracket);
  JsonWriter& close(char bracket);
  void separate();

  std::string text_;
  const BrokenUtf8 broken_;
};

}  // namespace skerry
