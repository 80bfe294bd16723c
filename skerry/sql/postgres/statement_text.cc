// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/statement_text.h"

#include <algorithm>
#include <span>
#include <vector>

#include "skerry/sql/postgres/text_format.h"

namespace skerry::sql::internal::postgres {
namespace {

bool is_digit(char c) { return c >= '0' && c <= '9'; }
char to_upper(char c) { return c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c; }
bool starts_word(char c) {
  return (to_upper(c) >= 'A' && to_upper(c) <= 'Z') || c == '_' || static_cast<unsigned char>(c) >= 0x80;
}
bool continues_tag(char c) { return starts_word(c) || is_digit(c); }
bool continues_word(char c) { return continues_tag(c) || c == '$'; }

struct Token {
  std::string_view text;
  int depth = 0;  // of parentheses

  bool is(std::initializer_list<std::string_view> keywords) const {
    return std::ranges::any_of(keywords, [&](auto keyword) { return std::ranges::equal(text, keyword, {}, to_upper); });
  }
  bool is_word() const { return starts_word(text[0]) && !text.contains('\''); }
  bool is_name() const { return is_word() || text[0] == '"'; }
  bool is_write() const { return is({"INSERT", "UPDATE", "DELETE", "MERGE"}); }
  bool is_native_placeholder() const { return text.size() > 1 && text[0] == '$' && is_digit(text[1]); }
};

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

std::size_t token_length(std::string_view text) {
  if (text.starts_with("--")) return std::min(text.find_first_of("\r\n"), text.size());
  if (text.starts_with("/*")) return block_comment_length(text);
  if (text.starts_with("e'") || text.starts_with("E'")) return 1 + quoted_length(text.substr(1), true);
  if (text[0] == '\'' || text[0] == '"') return quoted_length(text, false);
  if (text[0] == '$') return dollar_length(text);
  if (text[0] == '?') return text.starts_with("??") ? 2 : run_length(text, is_digit);
  if (is_digit(text[0])) return run_length(text, is_digit);
  return starts_word(text[0]) ? run_length(text, continues_word) : 1;
}

// Leaves out white space and comments.
std::vector<Token> tokenize(std::string_view sql) {
  std::vector<Token> tokens;
  int depth = 0;
  while (!sql.empty()) {
    const std::string_view text = sql.substr(0, token_length(sql));
    sql.remove_prefix(text.size());
    if (static_cast<unsigned char>(text[0]) <= ' ' || text.starts_with("--") || text.starts_with("/*")) continue;
    if (text == ")") --depth;
    tokens.push_back({text, depth});
    if (text == "(") ++depth;
  }
  return tokens;
}

// As in SQLite, a bare `?` has the number after the highest one so far.
void number_placeholders(std::string_view sql, std::span<const Token> tokens, StatementText& out) {
  const bool native = std::ranges::any_of(tokens, &Token::is_native_placeholder);
  for (const Token& token : tokens) {
    if (native ? !token.is_native_placeholder() : token.text[0] != '?') continue;
    const auto offset = static_cast<std::size_t>(token.text.data() - sql.data());
    out.sql += sql.substr(0, offset);
    sql.remove_prefix(offset + token.text.size());
    if (token.text == "??") {
      out.sql += '?';
      continue;
    }
    const std::size_t number = parse_number<std::size_t>(token.text.substr(1)).value_or(out.parameters + 1);
    out.parameters = std::max(out.parameters, number);
    if (!out.sql.empty() && continues_word(out.sql.back())) out.sql += ' ';
    out.sql += fmt::format("${}", number);
    if (!sql.empty() && continues_word(sql[0])) out.sql += ' ';
  }
  out.sql += sql;
}

bool has_control_statement(std::span<const Token> tokens) {
  bool in_function_body = false;  // BEGIN ATOMIC ...; END
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    if (i > 0 && tokens[i - 1].is({"BEGIN"}) && tokens[i].is({"ATOMIC"})) in_function_body = true;
    if (i > 0 && tokens[i - 1].text != ";") continue;
    if (tokens[i].is({"END"}) && std::exchange(in_function_body, false)) continue;
    if (tokens[i].is({"BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE", "PREPARE",
                      "DEALLOCATE", "DISCARD", "LISTEN"})) {
      return true;
    }
  }
  return false;
}

bool has_session_setting(std::span<const Token> tokens) {
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (i > 0 && tokens[i - 1].text != ";") continue;
    if (tokens[i].is({"SET", "RESET"}) && !tokens[i + 1].is({"LOCAL", "TRANSACTION", "CONSTRAINTS"})) return true;
  }
  return false;
}

// `tokens` starts with the operation.
std::string find_table(std::span<const Token> tokens) {
  auto at = std::ranges::find_if(tokens, [&](const Token& token) {
    return token.depth == tokens[0].depth && token.is({"FROM", "INTO", "UPDATE", "TABLE", "COPY", "TRUNCATE"});
  });
  if (at == tokens.end()) return {};
  at = std::find_if(at + 1, tokens.end(),
                    [](const Token& token) { return !token.is({"ONLY", "TABLE", "IF", "NOT", "EXISTS"}); });
  if (at == tokens.end() || !at->is_name()) return {};
  std::string table(at->text);
  if (tokens.end() - at > 2 && at[1].text == "." && at[2].is_name()) table.append(".") += at[2].text;
  std::erase(table, '"');
  return table;
}

std::string find_limit(std::span<const Token> tokens) {
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    if (tokens[i].depth != 0 || !tokens[i].is({"LIMIT"})) continue;
    if (i + 2 == tokens.size() || tokens[i + 2].is({";", "OFFSET", "FOR"})) return std::string(tokens[i + 1].text);
  }
  return {};
}

StatementKind classify(std::span<const Token> tokens, const Token& operation) {
  if (has_control_statement(tokens)) return StatementKind::kControl;
  if (operation.is({"COPY"})) return StatementKind::kCopy;
  if (!operation.is_write() && !operation.is({"SELECT", "VALUES", "TABLE", "SHOW", "EXPLAIN"}))
    return StatementKind::kUtility;
  return std::ranges::any_of(tokens, &Token::is_write) ? StatementKind::kWrite : StatementKind::kRead;
}

}  // namespace

StatementText scan_statement(std::string_view sql) {
  const std::vector<Token> tokens = tokenize(sql);
  StatementText out;
  number_placeholders(sql, tokens, out);
  auto operation = std::ranges::find_if(tokens, &Token::is_word);
  if (operation == tokens.end()) return out;
  if (operation->is({"WITH"})) {
    const auto main = std::find_if(operation, tokens.end(), [&](const Token& token) {
      return token.depth == operation->depth && (token.is_write() || token.is({"SELECT", "VALUES", "TABLE"}));
    });
    if (main != tokens.end()) operation = main;
  }
  out.kind = classify(tokens, *operation);
  out.changes_settings = has_session_setting(tokens);
  std::ranges::transform(operation->text, std::back_inserter(out.operation), to_upper);
  if (operation->is({"SELECT"})) out.limit = find_limit(tokenize(out.sql));
  out.table = find_table({operation, tokens.end()});
  out.summary = out.table.empty() ? out.operation : out.operation + ' ' + out.table;
  return out;
}

}  // namespace skerry::sql::internal::postgres
