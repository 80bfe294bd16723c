// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/properties.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <string>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::config::internal {
namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

std::string_view skip_blanks(std::string_view text) { return trim_start(text, kPropertyBlanks); }

bool ends_with_escape(std::string_view text) { return (text.size() - (text.find_last_not_of('\\') + 1)) % 2 == 1; }

std::string_view take_line(std::string_view& text) {
  const std::string_view line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return skip_blanks(line);
}

Result<std::string> unescape_property(std::string_view text) {
  constexpr std::string_view kLetters = "tnrf";
  constexpr std::size_t kUnicodeEscapeBytes = 6;
  std::string plain;
  while (!text.empty()) {
    std::size_t length = 0;
    while (length < text.size() && text.substr(length).starts_with("\\u")) length += kUnicodeEscapeBytes;
    if (length > 0) {
      // JSON has the same escapes, surrogate pairs included.
      const Result<std::string> decoded = parse_json<std::string>(fmt::format("\"{}\"", text.substr(0, length)));
      if (!decoded) return fail(Error::invalid_argument(R"(invalid \u escape; write \\ for a backslash)"));
      plain += *decoded;
    } else if (text.size() > 1 && text[0] == '\\') {
      plain += kLetters.contains(text[1]) ? "\t\n\r\f"[kLetters.find(text[1])] : text[1];
      length = 2;
    } else {
      plain += text[0];
      length = 1;
    }
    text.remove_prefix(std::min(length, text.size()));
  }
  return plain;
}

// Returns the place of one part of a key, and creates the place if necessary.
Result<boost::json::value*> property_child(boost::json::value& parent, std::string_view part, bool in_brackets) {
  std::size_t index = 0;
  const auto [end, error] = std::from_chars(part.data(), part.data() + part.size(), index);
  const bool is_index = in_brackets && error == std::errc() && end == part.data() + part.size();
  if (parent.is_null()) parent = is_index ? boost::json::value(boost::json::array()) : boost::json::object();
  if (is_index ? !parent.is_array() : !parent.is_object()) {
    return fail(Error::invalid_argument("the key conflicts with an earlier one; write a[x.y] for a name with dots"));
  }
  if (!is_index) return &parent.get_object()[part];
  boost::json::array& array = parent.get_array();
  if (index > array.size()) return fail(Error::invalid_argument("expected the index {} first", array.size()));
  return index == array.size() ? &array.emplace_back(nullptr) : &array[index];
}

Result<> place_property(boost::json::value& root, std::string_view key, std::string_view value) {
  boost::json::value* at = &root;
  for (std::size_t depth = 0; depth == 0 || !key.empty(); ++depth) {
    if (depth > 0 && key.starts_with('.')) key.remove_prefix(1);
    const bool in_brackets = key.starts_with('[') && key.contains(']');
    const std::string_view part =
        in_brackets ? key.substr(1, key.find(']') - 1) : key.substr(0, key.find_first_of(".["));
    if (part.empty() || depth == kMaxJsonDepth) return fail(Error::invalid_argument("expected a key such as a.b[0]"));
    key.remove_prefix(part.size() + (in_brackets ? 2 : 0));
    const Result<boost::json::value*> child = property_child(*at, part, in_brackets);
    if (!child) return fail(child.error());
    at = *child;
  }
  if (!at->is_null())
    return fail(
        Error::invalid_argument("the key repeats or contains an earlier one; write a[x.y] for a name with dots"));
  *at = value;
  return {};
}

Result<> add_property(boost::json::value& root, std::string_view line, bool is_flat) {
  if (line.starts_with('[') && without_blanks(line).ends_with(']') && !line.contains('=')) {
    return fail(Error::invalid_argument("properties have no [sections]; use dotted keys, or the format toml"));
  }
  std::size_t end = 0;
  while (end < line.size() && !std::string_view("=: \t\f").contains(line[end])) end += line[end] == '\\' ? 2 : 1;
  std::string_view rest = skip_blanks(line.substr(std::min(end, line.size())));
  if (rest.starts_with('=') || rest.starts_with(':')) rest = skip_blanks(rest.substr(1));
  const std::string_view trimmed = is_flat ? rest : without_blanks(rest);
  const Result<std::string> key = unescape_property(line.substr(0, end));
  const Result<std::string> value =
      unescape_property(rest.substr(0, trimmed.size() + (ends_with_escape(trimmed) ? 1 : 0)));
  if (!key || !value) return fail(key ? value.error() : key.error());
  for (std::size_t i = 0; i < key->size(); ++i) {
    if (const std::optional<Lookalike> found = leading_lookalike(std::string_view(*key).substr(i))) {
      return fail(Error::invalid_argument("the key has {}", found->advice()));
    }
  }
  if (!is_flat) return place_property(root, *key, *value);
  root.get_object()[*key] = *value;
  return {};
}

Result<boost::json::value> read_properties(std::string_view text, bool is_flat) {
  boost::json::value root = boost::json::object();
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t first_number = number;
    std::string line(take_line(text));
    if (line.empty() || line.starts_with('#') || line.starts_with('!')) continue;
    for (std::string_view last = line; ends_with_escape(last); ++number) {
      last = take_line(text);
      line.pop_back();
      line += last;
    }
    if (Result<> added = add_property(root, line, is_flat); !added) {
      return fail(std::move(added).error().annotate(fmt::format("line {}", first_number)));
    }
  }
  return root;
}

}  // namespace

std::string_view without_blanks(std::string_view text) { return trim(text, kPropertyBlanks); }

Result<boost::json::value> parse_properties(std::string_view text) { return read_properties(text, false); }

Result<boost::json::value> parse_flat_properties(std::string_view text) { return read_properties(text, true); }

}  // namespace skerry::config::internal
