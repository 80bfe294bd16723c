// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/wire/json_array.h"

#include "skerry/grpc/framing.h"
#include "skerry/http/limit.h"

namespace skerry::grpc {
namespace {

bool is_space(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }

Error not_an_array() {
  return Error::invalid_argument("malformed JSON: a request stream must be one array, such as [{{...}}, {{...}}]");
}

}  // namespace

Result<std::vector<std::string>> JsonArrayReader::feed(std::string_view piece) {
  std::vector<std::string> elements;
  for (const char c : piece) {
    if (Result<> taken = step(c, elements); !taken) return fail(std::move(taken));
  }
  return elements;
}

Result<> JsonArrayReader::finish() const {
  if (place_ != Place::kBehind) return fail(not_an_array());
  return {};
}

Result<> JsonArrayReader::step(char c, std::vector<std::string>& elements) {
  if (place_ != Place::kElement) {
    if (is_space(c)) return {};
    if (place_ == Place::kBehind || (place_ == Place::kBefore && c != '[')) return fail(not_an_array());
    if (place_ == Place::kBefore || (place_ == Place::kFirst && c == ']')) {
      place_ = place_ == Place::kBefore ? Place::kFirst : Place::kBehind;
      return {};
    }
    place_ = Place::kElement;
  }
  step_in_element(c, elements);
  if (element_.size() <= element_bytes_max_) return {};
  return fail(
      http::limit_error(kMessageLimit, 413, "a message is larger than the limit of {} bytes", element_bytes_max_));
}

void JsonArrayReader::step_in_element(char c, std::vector<std::string>& elements) {
  if (in_string_) {
    in_string_ = escaped_ || c != '"';
    escaped_ = !escaped_ && c == '\\';
  } else if (depth_ == 0 && (c == ',' || c == ']')) {
    elements.push_back(std::exchange(element_, std::string()));
    place_ = c == ',' ? Place::kNext : Place::kBehind;
    return;
  } else if (c == '"') {
    in_string_ = true;
  } else if (c == '{' || c == '[') {
    ++depth_;
  } else if ((c == '}' || c == ']') && depth_ > 0) {
    --depth_;
  }
  element_ += c;
}

}  // namespace skerry::grpc
