// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/json/tape.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>
#include <vector>

namespace skerry::internal {
namespace {

namespace dom = simdjson::dom;

// A parser retains about 13 times the size of its largest input. Above this size it is freed after use.
constexpr std::size_t kMaxKeptText = std::size_t{16} << 10;
// Objects with more keys are sorted to detect duplicates.
constexpr std::size_t kFewKeys = 16;

thread_local std::unique_ptr<dom::parser> kept_parser;

// The parser of this thread, or a new one while that is in use: a struct's `validate` may read JSON itself.
class BorrowedParser {
 public:
  BorrowedParser() : parser_(std::exchange(kept_parser, nullptr)) {
    if (parser_ == nullptr) parser_ = std::make_unique<dom::parser>();
  }
  ~BorrowedParser() {
    if (parser_->capacity() <= kMaxKeptText) kept_parser = std::move(parser_);
  }
  BorrowedParser(const BorrowedParser&) = delete;
  BorrowedParser& operator=(const BorrowedParser&) = delete;

  simdjson::error_code parse(std::string_view text, dom::element& root) {
    return parser_->parse(text.data(), text.size()).get(root);
  }

 private:
  std::unique_ptr<dom::parser> parser_;
};

bool has_key_twice(const dom::object& object) {
  std::vector<std::string_view> keys;
  for (const auto& member : object) keys.push_back(member.key);
  std::ranges::sort(keys);
  return std::ranges::adjacent_find(keys) != keys.end();
}

bool has_key_before(const dom::object& object, std::string_view key) {
  for (auto member = object.begin(); member.key().data() != key.data(); ++member) {
    if (member.key() == key) return true;
  }
  return false;
}

// Checks what simdjson does not: the depth limit and duplicate keys.
bool is_acceptable(const dom::element& value, std::size_t depth_left) {
  const auto accepts = [depth_left](const dom::element& inner) {
    return (!inner.is_array() && !inner.is_object()) || is_acceptable(inner, depth_left - 1);
  };
  if (dom::array array; !value.get(array)) {
    if (depth_left == 0) return false;
    for (const dom::element element : array) {
      if (!accepts(element)) return false;
    }
  } else if (dom::object object; !value.get(object)) {
    const bool has_few_keys = object.size() <= kFewKeys;
    if (depth_left == 0 || (!has_few_keys && has_key_twice(object))) return false;
    // Each key sets one bit, so that most keys need no comparison.
    std::uint64_t seen = 0;
    for (const auto [key, inner] : object) {
      const std::size_t hash = key.empty() ? 0 : (key.size() * 7) + static_cast<unsigned char>(key.front());
      const std::uint64_t bit = std::uint64_t{1} << (hash % 64);
      if ((has_few_keys && (seen & bit) != 0 && has_key_before(object, key)) || !accepts(inner)) return false;
      seen |= bit;
    }
  }
  return true;
}

Result<> read_root(dom::element root, std::string_view text, const JsonOptions& options, JsonVisitor read) {
  NumberTexts numbers(text, root);
  const JsonReading reading{options};
  return read({.value = node_of(root), .options = reading, .numbers = text.empty() ? nullptr : &numbers});
}

Result<> read_parsed(const boost::json::value& document, std::string_view text, const JsonOptions& options,
                     JsonVisitor read) {
  BorrowedParser parser;
  dom::element root;
  if (const auto error = parser.parse(json_text(document), root)) {
    return fail(Error::invalid_argument("not a JSON document: {}", simdjson::error_message(error)));
  }
  return read_root(root, text, options, read);
}

Result<> read_text(std::string_view text, const JsonOptions& options, JsonVisitor read) {
  if (!text.empty() && text.size() <= options.bytes_max) {
    BorrowedParser parser;
    dom::element root;
    if (!parser.parse(text, root) && is_acceptable(root, options.depth_max)) {
      return read_root(root, text, options, read);
    }
  }
  // Slower, but reports the error position and parses integers beyond 64 bits as doubles.
  auto document = parse_json_value(text, options);
  if (!document) return fail(std::move(document));
  return read_parsed(*document, text, options, read);
}

// No client is to blame for stored data, or may see the value that the error quotes.
Result<> with_blame(Result<> read, const JsonOptions& options) {
  if (read || !reads_stored_data(options)) return read;
  return fail(std::move(read).error().as_server_fault());
}

}  // namespace

std::string_view NumberTexts::of(JsonNode number) {
  if (texts_.empty()) collect(root_);
  return std::ranges::lower_bound(texts_, number.index, {}, &std::pair<std::size_t, std::string_view>::first)->second;
}

void NumberTexts::collect(dom::element value) {
  if (dom::array array; !value.get(array)) {
    for (const dom::element element : array) collect(element);
  } else if (dom::object object; !value.get(object)) {
    for (const dom::key_value_pair member : object) collect(member.value);
  } else if (value.is_number()) {
    texts_.emplace_back(node_of(value).index, take_number());
  }
}

std::string_view NumberTexts::take_number() {
  std::size_t start = 0;
  for (bool in_string = false; in_string || !std::string_view("-0123456789").contains(rest_[start]); ++start) {
    if (rest_[start] == '"') in_string = !in_string;
    if (rest_[start] == '\\') ++start;
  }
  rest_.remove_prefix(start);
  const std::string_view number = rest_.substr(0, rest_.find_first_not_of("+-.0123456789Ee"));
  rest_.remove_prefix(number.size());
  return number;
}

boost::json::value document_of(const dom::element& element) {
  switch (element.type()) {
    case dom::element_type::ARRAY: {
      boost::json::array array;
      const dom::array elements = element.get_array().value_unsafe();
      for (const auto& each : elements) array.push_back(document_of(each));
      return array;
    }
    case dom::element_type::OBJECT: {
      boost::json::object object;
      const dom::object members = element.get_object().value_unsafe();
      for (const auto& each : members) object.emplace(each.key, document_of(each.value));
      return object;
    }
    case dom::element_type::INT64:
      return element.get_int64().value_unsafe();
    case dom::element_type::UINT64:
      return element.get_uint64().value_unsafe();
    case dom::element_type::DOUBLE:
      return element.get_double().value_unsafe();
    case dom::element_type::STRING:
      return boost::json::value(element.get_string().value_unsafe());
    case dom::element_type::BOOL:
      return element.get_bool().value_unsafe();
    default:  // null; newer versions have types that appear only on request
      break;
  }
  return nullptr;
}

Result<> parse_and_read(std::string_view text, const JsonOptions& options, JsonVisitor read) {
  return with_blame(read_text(text, options, read), options);
}

Result<> read_from_document(const boost::json::value& document, const JsonOptions& options, JsonVisitor read) {
  return with_blame(read_parsed(document, {}, options, read), options);
}

}  // namespace skerry::internal
