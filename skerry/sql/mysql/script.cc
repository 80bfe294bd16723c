// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/script.h"

#include <algorithm>
#include <set>

#include "skerry/base/internal/text.h"
#include "skerry/sql/mysql/statement_text.h"

namespace skerry::sql::internal::mysql {
namespace {

// In a migration, double quotes may enclose a string. Turns its \" into "", which ends it in neither meaning.
void respell_escaped_quotes(std::string& text, std::size_t opening) {
  for (std::size_t i = opening + 1; i + 1 < text.size(); ++i) {
    if (text[i] != '\\' && text[i] != '"') continue;
    if (text[i + 1] == '"') {
      text[i] = '"';
    } else if (text[i] == '"') {
      return;
    }
    ++i;
  }
}

// Blanks the DELIMITER lines and puts a semicolon in place of each delimiter. Returns the semicolons that were there.
std::set<const char*> remove_delimiters(std::string& text, bool is_migration) {
  std::set<const char*> inner;
  std::string delimiter = ";";
  bool starts_statement = true;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view here = rest;
    const std::size_t at = text.size() - here.size();
    if (is_migration && here[0] == '"') respell_escaped_quotes(text, at);
    const Token token{take_token(rest, Engine::kMysql)};
    if (is_space_or_comment(token.text, Engine::kMysql) && !here.starts_with(delimiter)) continue;
    if (std::exchange(starts_statement, false) && token.is({"DELIMITER"})) {
      const std::string_view line = here.substr(0, here.find('\n'));
      const std::string_view words = trim(line.substr(token.text.size()), " \t\r");
      if (words.empty()) continue;
      delimiter = words.substr(0, words.find_first_of(" \t"));
      std::fill_n(&text[at], line.size(), ' ');
      starts_statement = true;
    } else if (!std::string_view("'\"`").contains(token.text[0])) {
      // It may start inside a word, as in END$$.
      const std::size_t found = here.substr(0, token.text.size() + delimiter.size() - 1).find(delimiter);
      starts_statement = found != std::string_view::npos;
      if (starts_statement) {
        std::fill_n(&text[at + found], delimiter.size(), ' ');
        text[at + found] = ';';
        rest = here.substr(found + delimiter.size());
      } else if (token.text == ";" && !rest.empty()) {
        inner.insert(&text[at]);
      }
    }
  }
  return inner;
}

// The text ends with a semicolon. Those that end no statement get a positive depth.
std::vector<Token> script_tokens(std::string& text, bool is_migration) {
  const std::set<const char*> inner = remove_delimiters(text, is_migration);
  std::vector<Token> tokens = tokenize(text, Engine::kMysql);
  enum class Place : std::uint8_t { kStart, kHead, kProgram, kOther };
  Place place = Place::kStart;
  int blocks = 0;
  for (std::size_t i = 0; i + 1 < tokens.size(); ++i) {
    Token& token = tokens[i];
    if (token.text == ";") {
      const bool has_delimiter = inner.contains(&token.text.front());
      token.depth = has_delimiter || blocks > 0 ? 1 : 0;
      if (token.depth > 0 && !has_delimiter) continue;
      place = has_delimiter ? Place::kOther : Place::kStart;
      blocks = 0;
    } else if (place == Place::kStart) {
      place = token.is({"CREATE"}) ? Place::kHead : Place::kOther;
    } else if (place == Place::kHead) {
      if (token.is({"TABLE", "VIEW", "INDEX"})) place = Place::kOther;
      if (token.is({"TRIGGER", "PROCEDURE", "FUNCTION", "EVENT"})) place = Place::kProgram;
    } else if (place == Place::kProgram) {
      // The END of a block follows a semicolon, unlike that of a CASE expression or a column of that name.
      if (token.is({"BEGIN"}) && tokens[i - 1].text != "." && token.depth == 0) ++blocks;
      if (token.is({"END"}) && tokens[i - 1].is({";", "BEGIN"}) &&
          !tokens[i + 1].is({"IF", "CASE", "LOOP", "WHILE", "REPEAT", "FOR"}))
        --blocks;
    }
  }
  return tokens;
}

bool mentions(std::span<const Token> tokens, std::initializer_list<std::string_view> words) {
  return std::ranges::any_of(tokens, [words](const Token& token) { return token.is(words); });
}

// What a dump has between LOCK TABLES and UNLOCK TABLES, where the lock only saves time.
bool only_loads_rows(const StatementText& text, std::span<const Token> tokens) {
  if (text.operation == "ALTER") return mentions(tokens, {"KEYS"});
  return (text.operation == "INSERT" || text.operation == "REPLACE" || text.operation == "SET") &&
         !mentions(tokens, {"SELECT", "TABLE"});
}

// Returns why a migration cannot have the statement, or nothing.
std::string_view obstacle_in(const StatementText& text, std::span<const Token> tokens, bool has_locked_tables) {
  if ((text.operation == "SET" && mentions(tokens, {"GTID_PURGED", "MYSQLDUMP_TEMP_LOG_BIN"})) ||
      (text.operation == "CREATE" && text.table == "skerry_migrations"))
    return "the dump has the state of its server or of Skerry; make it with --set-gtid-purged=OFF, and name only your "
           "own tables";
  if (text.operation == "SET" && mentions(tokens, {"SQL_LOG_BIN"}))
    return "sql_log_bin would hide the migration's progress from the replicas, which stops them; remove it";
  if (has_locked_tables && !only_loads_rows(text, tokens))
    return "a migration cannot hold LOCK TABLES for this statement; use BEGIN and COMMIT instead, or remove the lock "
           "and stop the writers first";
  return {};
}

}  // namespace

std::vector<std::string> split_statements(std::string_view script) {
  std::string text = std::string(script) + "\n;";
  std::vector<std::string> statements;
  const char* start = nullptr;
  for (const Token& token : script_tokens(text, false)) {
    if (token.text != ";" || token.depth > 0) {
      if (start == nullptr) start = token.text.data();
    } else if (start != nullptr) {
      statements.emplace_back(std::exchange(start, nullptr), &token.text.front());
    }
  }
  if (start != nullptr) statements.emplace_back(start, text.c_str() + text.size());
  return statements;
}

Result<std::vector<ScriptStatement>> split_migration(std::string_view script) {
  std::string text = std::string(script) + "\n;";
  const std::vector<Token> tokens = script_tokens(text, true);
  auto all = split_tokens(text, tokens, Engine::kMysql);
  if (!all) return all;
  std::vector<ScriptStatement> statements;
  bool has_locked_tables = false;
  for (ScriptStatement& statement : *all) {
    const StatementText scanned = scan_statement(statement.sql);
    // With tables locked, the progress could not be recorded.
    if (scanned.operation == "LOCK" || scanned.operation == "UNLOCK") {
      has_locked_tables = scanned.operation == "LOCK";
      continue;
    }
    const std::vector<Token> words = tokenize(statement.sql, Engine::kMysql);
    if (const std::string_view obstacle = obstacle_in(scanned, words, has_locked_tables); !obstacle.empty())
      return fail(Error::invalid_argument("line {}: {}", statement.line, obstacle));
    // These describe the last statement, which must not be the one that records the progress.
    if (mentions(words, {"ROW_COUNT", "FOUND_ROWS"})) statement.continues_block = true;
    statement.is_setting =
        scanned.kind == StatementKind::kSetting || scanned.operation == "SET" || scanned.operation == "USE";
    statement.needs_no_transaction = scanned.kind == StatementKind::kDefinition || scanned.operation == "CALL";
    if (statement.needs_no_transaction || statements.empty() || statements.back().needs_no_transaction)
      statement.continues_block = false;
    statements.push_back(std::move(statement));
  }
  return statements;
}

}  // namespace skerry::sql::internal::mysql
