// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/migration/script.h"

#include <algorithm>
#include <span>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/utf8.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {
namespace {

using Tokens = std::span<const Token>;

// Removes the keywords if the tokens start with all of them.
bool take_keywords(Tokens& tokens, std::initializer_list<std::string_view> keywords) {
  const auto same = [](const Token& token, std::string_view keyword) { return token.is({keyword}); };
  if (tokens.size() < keywords.size() || !std::ranges::equal(tokens.first(keywords.size()), keywords, same))
    return false;
  tokens = tokens.subspan(keywords.size());
  return true;
}

bool begins_with(Tokens tokens, std::initializer_list<std::string_view> keywords) {
  return take_keywords(tokens, keywords);
}

bool has_keyword(Tokens tokens, std::string_view keyword) {
  return std::ranges::any_of(tokens, [keyword](const Token& token) { return token.is({keyword}); });
}

std::string source_of(Tokens tokens) {
  if (tokens.empty()) return {};
  const char* const begin = tokens.front().text.data();
  return {begin, tokens.back().text.data() + tokens.back().text.size()};
}

// The body of an SQLite trigger, or after PostgreSQL's BEGIN ATOMIC, has semicolons of its own.
std::size_t statement_length(Tokens tokens, Engine engine) {
  bool in_body = engine == Engine::kSqlite &&
                 (begins_with(tokens, {"CREATE", "TRIGGER"}) || begins_with(tokens, {"CREATE", "TEMP", "TRIGGER"}) ||
                  begins_with(tokens, {"CREATE", "TEMPORARY", "TRIGGER"}));
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    if (tokens[i].text == ";" && tokens[i].depth <= 0 && !in_body) return i;
    if (begins_with(tokens.subspan(i), {"BEGIN", "ATOMIC"})) in_body = true;
    if (i > 0 && tokens[i].is({"END"}) && tokens[i - 1].is({";", "ATOMIC"})) in_body = false;
  }
  return tokens.size();
}

bool is_plain_control(Tokens tokens, std::initializer_list<std::string_view> verbs) {
  return tokens[0].is(verbs) && std::ranges::all_of(tokens.subspan(1), [](const Token& token) {
           return token.is({"TRANSACTION", "WORK", "DEFERRED", "IMMEDIATE", "EXCLUSIVE"});
         });
}

// Returns what is wrong with the statement, or nothing.
std::string problem_of(Tokens tokens, bool is_dump) {
  if (tokens[0].is({"\\", "."})) return "this is a command of psql or sqlite3, not SQL; remove it";
  if (tokens[0].is({"COPY"}) && has_keyword(tokens, "STDIN"))
    return "COPY FROM stdin needs psql; make the dump with --schema-only or --inserts";
  if (tokens[0].is({"BEGIN", "START", "COMMIT", "END", "ROLLBACK", "ABORT", "SAVEPOINT", "RELEASE"}) &&
      !is_plain_control(tokens, {"BEGIN", "START", "COMMIT", "END"}))
    return "a migration can control its transaction only with a plain BEGIN and COMMIT; change or remove this "
           "statement";
  if (is_dump && has_keyword(tokens, "SKERRY_MIGRATIONS"))
    return "the dump has Skerry's own tables; make it with --exclude-table='*.skerry_*'";
  if (!is_utf8(source_of(tokens))) return "the text is not valid UTF-8; save the file as UTF-8";
  // Both engines would take a no-break space or a curly quote for a letter of a name.
  for (const Token& token : tokens) {
    if (!token.is_word()) continue;
    for (std::string_view rest = token.text; !rest.empty(); rest.remove_prefix(1)) {
      if (const auto lookalike = leading_lookalike(rest)) return lookalike->advice();
    }
  }
  return {};
}

// sqlite3's `.schema` lists the tables that SQLite creates by itself.
bool creates_sqlite_table(Tokens tokens) {
  return take_keywords(tokens, {"CREATE", "TABLE"}) && !tokens.empty() &&
         tokens[0].is({"SQLITE_SEQUENCE", "SQLITE_STAT1", "SQLITE_STAT4"});
}

std::string created_temporary(Tokens tokens) {
  if (!tokens[0].is({"CREATE", "SELECT", "WITH"})) return {};
  for (std::size_t i = 1; i < tokens.size(); ++i) {
    if (!tokens[i].is({"TEMP", "TEMPORARY"}) || !tokens[i - 1].is({"CREATE", "REPLACE", "LOCAL", "GLOBAL", "INTO"}))
      continue;
    for (const Token& token : tokens.subspan(i + 1)) {
      if (!token.is({"TABLE", "VIEW", "SEQUENCE", "IF", "NOT", "EXISTS"}))
        return std::string(token.is_name() || token.text[0] == '`' ? token.text : "");
    }
  }
  return {};
}

ScriptStatement read_script_statement(Tokens tokens, bool is_dump) {
  ScriptStatement statement{source_of(tokens)};
  statement.temporary = created_temporary(tokens);
  statement.is_setting = tokens[0].is({"SET", "RESET"}) || begins_with(tokens, {"SELECT", "SET_CONFIG"}) ||
                         begins_with(tokens, {"SELECT", "PG_CATALOG", ".", "SET_CONFIG"});
  statement.needs_no_transaction = (tokens[0].is({"VACUUM"}) && !has_keyword(tokens, "INTO")) ||
                                   (tokens[0].is({"CREATE", "DROP", "REINDEX"}) && has_keyword(tokens, "CONCURRENTLY"));
  if (is_dump && take_keywords(tokens, {"CREATE", "SCHEMA"})) {
    take_keywords(tokens, {"IF", "NOT", "EXISTS"});
    statement.sql = "create schema if not exists " + source_of(tokens);  // Database has created its own
  } else if (take_keywords(tokens, {"CREATE", "INDEX", "CONCURRENTLY"}) ||
             take_keywords(tokens, {"CREATE", "UNIQUE", "INDEX", "CONCURRENTLY"})) {
    take_keywords(tokens, {"IF", "NOT", "EXISTS"});
    if (tokens.size() < 2 || !tokens[1].is({"ON"})) return statement;
    statement.index = tokens[0].text;
    tokens = tokens.subspan(2);
    take_keywords(tokens, {"ONLY"});
    for (; !tokens.empty() && !tokens[0].is({"(", "USING"}); tokens = tokens.subspan(1))
      statement.table += tokens[0].text;
  }
  return statement;
}

// Rewrites SET or a call of set_config to last for the transaction or for the session.
std::string with_setting_scope(const std::string& sql, bool is_local) {
  const std::vector<Token> all = tokenize(sql, Engine::kPostgres);
  if (Tokens rest = all; take_keywords(rest, {"SET"})) {
    if (begins_with(rest, {"CONSTRAINTS"})) return sql;
    if (rest.size() > 1 && rest[0].is({"LOCAL", "SESSION"}) && !rest[1].is({"AUTHORIZATION", "CHARACTERISTICS", "."}))
      rest = rest.subspan(1);
    return (is_local ? "set local " : "set ") + source_of(rest);
  }
  Rewriter rewriter(sql);
  bool in_call = false;
  for (std::size_t i = 2; i < all.size(); ++i) {
    if (all[i].depth != 0) continue;
    if (in_call && all[i - 2].text == "," && all[i - 1].is({"TRUE", "FALSE"}))
      rewriter.replace(all[i - 1], is_local ? "true" : "false");
    in_call = all[i - 1].is({"SET_CONFIG"});
  }
  return std::move(rewriter).finish();
}

bool resets_search_path(Tokens tokens) {
  if (tokens[0].is({"RESET"})) return tokens.back().is({"ALL", "SEARCH_PATH"});
  return has_keyword(tokens, "SEARCH_PATH") && tokens.back().is({"DEFAULT"});
}

}  // namespace

Result<std::vector<ScriptStatement>> split_script(std::string_view script, Engine engine) {
  const std::string text = std::string(script) + "\n;";
  return split_tokens(text, tokenize(text, engine), engine);
}

Result<std::vector<ScriptStatement>> split_tokens(const std::string& text, Tokens all, Engine engine) {
  const bool is_dump = text.contains("-- PostgreSQL database dump");
  std::vector<ScriptStatement> statements;
  std::optional<std::size_t> block_start;
  std::ptrdiff_t line = 1;
  const char* counted = text.data();
  const auto mistake = [&line](std::string_view problem) {
    return fail(Error::invalid_argument("line {}: {}", line, problem));
  };
  for (Tokens rest = all; !rest.empty();) {
    const char* const start = rest[0].text.data();
    line += std::count(counted, start, '\n');
    counted = start;
    // pg_dump writes these two lines for psql.
    if (begins_with(rest, {"\\", "RESTRICT"}) || begins_with(rest, {"\\", "UNRESTRICT"})) {
      const char* end = std::find(counted, text.data() + text.size(), '\n');
      while (!rest.empty() && rest[0].text.data() < end) rest = rest.subspan(1);
      continue;
    }
    const Tokens tokens = rest.first(statement_length(rest, engine));
    rest = rest.subspan(std::min(tokens.size() + 1, rest.size()));
    if (tokens.empty() || creates_sqlite_table(tokens)) continue;
    if (const std::string problem = problem_of(tokens, is_dump); !problem.empty()) return mistake(problem);
    if (is_plain_control(tokens, {"BEGIN", "START"})) {
      if (!block_start) block_start = statements.size();
    } else if (is_plain_control(tokens, {"COMMIT", "END"})) {
      block_start.reset();
    } else {
      ScriptStatement& statement = statements.emplace_back(read_script_statement(tokens, is_dump));
      statement.line = line;
      statement.continues_block = block_start && statements.size() > *block_start + 1;
    }
  }
  if (all.empty() || all.back().text.data() != &text.back())
    return mistake("a quote or a comment that opens here or below is never closed");
  if (block_start) return mistake("the file ends after BEGIN without COMMIT; add it");
  return statements;
}

void scope_settings(std::span<ScriptStatement> statements, bool in_transaction, std::string_view search_path) {
  for (std::size_t i = 0; i < statements.size(); ++i) {
    const bool in_block =
        statements[i].continues_block || (i + 1 < statements.size() && statements[i + 1].continues_block);
    if (!statements[i].is_setting) continue;
    std::string& sql = statements[i].sql;
    if (in_transaction || !in_block) sql = with_setting_scope(sql, in_transaction);
    const std::vector<Token> tokens = tokenize(sql, Engine::kPostgres);
    if (!resets_search_path(tokens)) continue;
    const bool is_local = in_transaction || begins_with(tokens, {"SET", "LOCAL"});
    sql += fmt::format("; select set_config('search_path', $skerry${}$skerry$, {})", search_path, is_local);
  }
}

}  // namespace skerry::sql::internal
