// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/tokens.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"

namespace skerry::sql::internal {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }
bool starts_word(char c) {
  return (to_upper(c) >= 'A' && to_upper(c) <= 'Z') || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}
bool continues_tag(char c) { return starts_word(c) || is_digit(c); }
bool starts_sqlite_parameter_name(char c) { return c == '$' || c == ':' || c == '@' || c == '#'; }

// The *_length functions measure the token at the start of the text. An unterminated token runs to the end.

std::size_t run_length(std::string_view text, bool (*continues)(char)) {
  return static_cast<std::size_t>(std::find_if_not(text.begin() + 1, text.end(), continues) - text.begin());
}

std::size_t quoted_length(std::string_view text, bool backslash_escapes) {
  for (std::size_t i = 1; i < text.size(); ++i) {
    if (text[i] == text[0] && !text.substr(i + 1).starts_with(text[0])) return i + 1;
    if (text[i] == text[0] || (backslash_escapes && text[i] == '\\')) ++i;
  }
  return text.size();
}

// A string that follows E'...' on a later line continues it, with the same escapes.
std::size_t escape_string_length(std::string_view text) {
  for (std::size_t next = 1;;) {
    const std::size_t end = next + quoted_length(text.substr(next), true);
    next = text.find_first_not_of(" \t\f\r\n", end);
    while (next < text.size() && text.substr(next).starts_with("--"))
      next = text.find_first_not_of(" \t\f\r\n", text.find_first_of("\r\n", next));
    if (next >= text.size() || text[next] != '\'' || text.find_first_of("\r\n", end) > next) return end;
  }
}

std::size_t block_comment_length(std::string_view text) {
  std::size_t depth = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::string_view pair = text.substr(i, 2);
    if (pair == "/*") ++depth;
    if (pair == "*/" && --depth == 0) return i + 2;
    if (pair == "/*" || pair == "*/") ++i;
  }
  return text.size();
}

// $1, or $tag$text$tag$
std::size_t dollar_length(std::string_view text) {
  if (text.size() > 1 && is_digit(text[1])) return run_length(text, is_digit);
  const std::size_t name = run_length(text, continues_tag);
  if (!text.substr(name).starts_with('$')) return 1;
  const std::string_view tag = text.substr(0, name + 1);
  const std::size_t closing = text.find(tag, tag.size());
  return closing == std::string_view::npos ? text.size() : closing + tag.size();
}

std::size_t postgres_token_length(std::string_view text) {
  if (text.starts_with("--")) return std::min(text.find_first_of("\r\n"), text.size());
  if (text.starts_with("/*")) return block_comment_length(text);
  if (text.starts_with("e'") || text.starts_with("E'")) return escape_string_length(text);
  if (text[0] == '\'' || text[0] == '"') return quoted_length(text, false);
  if (text[0] == '$') return dollar_length(text);
  if (text[0] == '?') return text.starts_with("??") ? 2 : run_length(text, is_digit);
  if (is_digit(text[0])) return run_length(text, is_digit);
  return starts_word(text[0]) ? run_length(text, continues_word) : 1;
}

std::size_t length_through(std::string_view text, std::string_view closing, std::size_t from) {
  const std::size_t found = text.find(closing, from);
  return found == std::string_view::npos ? text.size() : found + closing.size();
}

// To SQLite, all of `$1::numeric(9,2)` is the name of a parameter.
std::size_t parameter_name_length(std::string_view text) {
  std::size_t length = run_length(text, continues_word);
  while (text.substr(length).starts_with("::")) length += 1 + run_length(text.substr(length + 1), continues_word);
  return length > 1 && text.substr(length).starts_with('(') ? length_through(text, ")", length) : length;
}

std::size_t sqlite_token_length(std::string_view text) {
  if (text.starts_with("--")) return length_through(text, "\n", 2);
  if (text.starts_with("/*")) return length_through(text, "*/", 2);
  if (text[0] == '[') return length_through(text, "]", 1);
  if (text[0] == '\'' || text[0] == '"' || text[0] == '`') return quoted_length(text, false);
  if (text[0] == '?' || is_digit(text[0])) return run_length(text, is_digit);
  if (starts_sqlite_parameter_name(text[0])) return parameter_name_length(text);
  return starts_word(text[0]) ? run_length(text, continues_word) : 1;
}

// MySQL runs what is inside /*!80000 ... */, so only its start is one token. No server has the version 999999.
bool starts_executable_comment(std::string_view text) {
  return text.starts_with("/*!") || (text.starts_with("/*M!") && !text.starts_with("/*M!999999"));
}

std::size_t mysql_token_length(std::string_view text) {
  const bool has_dashes = text.starts_with("--") && (text.size() == 2 || static_cast<unsigned char>(text[2]) <= ' ');
  if (has_dashes || text[0] == '#') return length_through(text, "\n", 1);
  if (starts_executable_comment(text)) return text.find('!') + run_length(text.substr(text.find('!')), is_digit);
  if (text.starts_with("/*")) return length_through(text, "*/", 2);
  if (text[0] == '\'' || text[0] == '"' || text[0] == '`') return quoted_length(text, text[0] == '\'');
  if (text[0] == '?' || text[0] == '$' || is_digit(text[0])) return run_length(text, is_digit);
  return starts_word(text[0]) ? run_length(text, continues_word) : 1;
}

std::optional<std::size_t> written_number(const Token& token) {
  return parse_number<std::size_t>(token.text.substr(1, run_length(token.text, is_digit) - 1));
}

// SQLite takes `$2` for a name, and counts names in the order of their first use. That is right if the numbers ascend.
Result<> use_written_numbers(std::span<const Token> tokens, std::vector<Placeholder>& placeholders) {
  std::map<std::size_t, std::size_t> written;  // by SQLite's number
  bool mixed = false;
  for (const Placeholder& placeholder : placeholders) {
    const Token& token = tokens[placeholder.token];
    if (token.is_native_placeholder()) {
      written[placeholder.number] = written_number(token).value_or(0);
    } else {
      mixed = true;
    }
  }
  const auto descends = [](const auto& a, const auto& b) { return a.second >= b.second; };
  if (!mixed && std::ranges::adjacent_find(written, descends) == written.end()) return {};
  for (const auto& [counted, number] : written) {
    if (number == 0 || (mixed && number != counted)) {
      return fail(
          Error::internal("cannot tell which argument ${} stands for; use either ? or $1, $2 throughout", number));
    }
  }
  if (mixed) return {};
  for (Placeholder& placeholder : placeholders) placeholder.number = written[placeholder.number];
  return {};
}

}  // namespace

std::string_view take_token(std::string_view& sql, Engine engine) {
  // Indexed by Engine.
  constexpr std::array kLengths{sqlite_token_length, postgres_token_length, mysql_token_length};
  const std::string_view text = sql.substr(0, kLengths[std::to_underlying(engine)](sql));
  sql.remove_prefix(text.size());
  return text;
}

bool is_space_or_comment(std::string_view text, Engine engine) {
  if (engine == Engine::kMysql && (text[0] == '#' || starts_executable_comment(text))) return text[0] == '#';
  return static_cast<unsigned char>(text[0]) <= ' ' || text.starts_with("--") || text.starts_with("/*");
}

bool continues_word(char c) { return continues_tag(c) || c == '$'; }

// It has so many callers that its copies would outweigh them.
[[gnu::noinline]] bool Token::is(std::initializer_list<std::string_view> keywords) const {
  return std::ranges::any_of(keywords, [&](auto keyword) { return std::ranges::equal(text, keyword, {}, to_upper); });
}

bool Token::is_word() const { return starts_word(text[0]) && !text.contains('\''); }

std::string Token::name() const {
  if (!std::string_view("\"`[").contains(text[0])) return std::string(text);
  std::string unquoted;
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    unquoted += text[i];
    if (text[i] == text.back()) ++i;
  }
  return unquoted;
}

bool Token::is_native_placeholder() const { return text.size() > 1 && text[0] == '$' && is_digit(text[1]); }

std::vector<Token> tokenize(std::string_view sql, Engine engine) {
  std::vector<Token> tokens;
  int depth = 0;
  while (!sql.empty()) {
    const std::string_view text = take_token(sql, engine);
    if (is_space_or_comment(text, engine)) continue;
    if (text == ")") --depth;
    tokens.push_back({text, depth});
    if (text == "(") ++depth;
  }
  return tokens;
}

bool starts_with_keyword(std::string_view sql, Engine engine, std::string_view keyword) {
  while (!sql.empty()) {
    const Token token{take_token(sql, engine)};
    if (!is_space_or_comment(token.text, engine)) return token.is({keyword});
  }
  return false;
}

std::string_view inserted_table(std::span<const Token> tokens) {
  const auto into = std::ranges::find_if(tokens, [](const Token& token) { return token.is({"INTO"}); });
  if (tokens.end() - into < 2) return {};
  const Token& last = tokens.end() - into > 3 && into[2].text == "." ? into[3] : into[1];
  return {into[1].text.begin(), last.text.end()};
}

void Rewriter::replace(const Token& token, std::string_view replacement) {
  const auto offset = static_cast<std::size_t>(token.text.data() - rest_.data());
  done_.append(rest_.substr(0, offset)).append(replacement);
  rest_.remove_prefix(offset + token.text.size());
}

std::string Rewriter::finish() && { return std::move(done_.append(rest_)); }

Result<std::vector<Placeholder>> find_placeholders(std::span<const Token> tokens, Engine engine) {
  const bool native = engine != Engine::kSqlite && std::ranges::any_of(tokens, &Token::is_native_placeholder);
  std::vector<Placeholder> placeholders;
  std::map<std::string_view, std::size_t> names;
  std::size_t highest = 0;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const std::string_view text = tokens[i].text;
    if (native ? tokens[i].is_native_placeholder() : text[0] == '?' && text != "??") {
      placeholders.push_back({i, written_number(tokens[i]).value_or(highest + 1)});
    } else if (engine == Engine::kSqlite && text.size() > 1 && starts_sqlite_parameter_name(text[0])) {
      placeholders.push_back({i, names.try_emplace(text, highest + 1).first->second});
    } else {
      continue;
    }
    highest = std::max(highest, placeholders.back().number);
  }
  if (names.empty()) return placeholders;
  if (Result<> numbered = use_written_numbers(tokens, placeholders); !numbered) return fail(std::move(numbered));
  return placeholders;
}

}  // namespace skerry::sql::internal
