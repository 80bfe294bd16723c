// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/sql_scan/source_tokens.h"

#include <algorithm>
#include <cstddef>
#include <string>

namespace skerry::testing::sql_scan {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }

bool is_word_character(char c) {
  return is_digit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c & 0x80) != 0;
}

std::size_t length_through(std::string_view text, std::string_view end, std::size_t from) {
  const std::size_t at = text.find(end, from);
  return at == std::string_view::npos ? text.size() : at + end.size();
}

/// A quote that its line does not close, as in `#error don't`, ends there.
std::size_t quoted_length(std::string_view text) {
  std::size_t length = 1;
  for (; length < text.size() && text[length] != text[0] && text[length] != '\n'; ++length) {
    if (text[length] == '\\') length += text.substr(length + 1).starts_with("\r\n") ? 2U : 1U;
  }
  return std::min(length + 1, text.size());
}

SourceToken first_token(std::string_view text) {
  using enum SourceToken::Kind;
  if (text[0] == '"' || text[0] == '\'')
    return {text[0] == '"' ? kString : kOther, text.substr(0, quoted_length(text))};
  std::size_t length = 0;
  while (length < text.size() && (is_word_character(text[length]) || (is_digit(text[0]) && text[length] == '\'')))
    ++length;
  if (length == 0) return {kMark, text.substr(0, 1)};
  if (!text.substr(0, length).ends_with('R') || length > 3 || !text.substr(length).starts_with('"'))
    return {kWord, text.substr(0, length)};
  const std::size_t content = length_through(text, "(", length);
  const std::string end = ")" + std::string(text.substr(length + 1, content - length - 2)) + '"';
  return {length == 1 ? kString : kOther, text.substr(0, length_through(text, end, content))};
}

}  // namespace

std::vector<SourceToken> source_tokens(std::string_view source) {
  std::vector<SourceToken> tokens;
  while (!source.empty()) {
    if (source.starts_with("//") || source.starts_with("/*")) {
      source.remove_prefix(length_through(source, source[1] == '/' ? "\n" : "*/", 2));
    } else if (std::string_view(" \t\r\n\\").contains(source[0])) {
      source.remove_prefix(1);
    } else {
      source.remove_prefix(tokens.emplace_back(first_token(source)).text.size());
    }
  }
  return tokens;
}

}  // namespace skerry::testing::sql_scan
