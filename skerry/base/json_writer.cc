// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/json_writer.h"

#include <fmt/format.h>

#include <cmath>

namespace skerry {
namespace {

// Initial capacity for output that starts with an object or array.
constexpr std::size_t kUsualBytes = 240;

}  // namespace

// The last character written determines whether a comma is needed: outside strings, these characters only precede a
// first value or key, and a string ends with a quote.
void JsonWriter::separate() {
  if (text_.empty()) return;
  const char last = text_.back();
  if (last != '{' && last != '[' && last != ':') text_ += ',';
}

JsonWriter& JsonWriter::open(char bracket) {
  if (text_.empty()) text_.reserve(kUsualBytes);
  separate();
  text_ += bracket;
  return *this;
}

JsonWriter& JsonWriter::close(char bracket) {
  text_ += bracket;
  return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
  separate();
  append_json_string(text_, name, broken_);
  text_ += ':';
  return *this;
}

JsonWriter& JsonWriter::value(std::string_view text) {
  separate();
  append_json_string(text_, text, broken_);
  return *this;
}

JsonWriter& JsonWriter::value(double number) {
  if (!std::isfinite(number)) return value(std::string_view(fmt::format("{}", number)));
  return raw(fmt::format("{}", number));
}

JsonWriter& JsonWriter::raw(std::string_view json) {
  separate();
  text_ += json;
  return *this;
}

}  // namespace skerry
