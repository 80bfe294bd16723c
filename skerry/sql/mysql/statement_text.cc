// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/mysql/statement_text.h"

#include <algorithm>
#include <optional>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal::mysql {
namespace {

// In both functions, `tokens` starts with the operation.
StatementKind classify(std::span<const Token> tokens) {
  const Token& verb = tokens[0];
  if (verb.is({"SELECT", "SHOW", "EXPLAIN", "DESCRIBE", "DESC", "VALUES", "TABLE"})) return StatementKind::kRead;
  if (verb.is({"BEGIN", "START", "COMMIT", "ROLLBACK", "SAVEPOINT", "RELEASE", "XA", "LOCK", "UNLOCK", "USE"}))
    return StatementKind::kControl;
  if (tokens.size() > 1 && verb.is({"SET", "LOAD"}) && tokens[1].is({"PASSWORD", "DEFAULT", "INDEX"}))
    return StatementKind::kDefinition;
  if (verb.is({"SET", "PREPARE", "DEALLOCATE"})) {
    const bool commits = std::ranges::any_of(tokens, [](const Token& token) { return token.is({"AUTOCOMMIT"}); });
    return commits ? StatementKind::kControl : StatementKind::kSetting;
  }
  if (tokens.size() > 1 && tokens[1].is({"TEMPORARY"})) return StatementKind::kWrite;
  return verb.is({"CREATE",    "ALTER",    "DROP",   "RENAME", "TRUNCATE", "GRANT",  "REVOKE",
                  "ANALYZE",   "OPTIMIZE", "REPAIR", "CHECK",  "FLUSH",    "RESET",  "INSTALL",
                  "UNINSTALL", "EXECUTE",  "CACHE",  "CHANGE", "STOP",     "BACKUP", "IMPORT"})
             ? StatementKind::kDefinition
             : StatementKind::kWrite;
}

std::string find_table(std::span<const Token> tokens) {
  const auto precedes = [](const Token& token) {
    return token.is({"FROM", "INSERT", "INTO", "UPDATE", "TABLE", "TRUNCATE"});
  };
  auto at = std::ranges::find_if(tokens,
                                 [&](const Token& token) { return token.depth == tokens[0].depth && precedes(token); });
  while (at != tokens.end() && (precedes(*at) || at->is({"IGNORE", "IF", "NOT", "EXISTS"}))) ++at;
  if (at == tokens.end() || (!at->is_name() && at->text[0] != '`')) return {};
  return tokens.end() - at > 2 && at[1].text == "." ? at->name() + '.' + at[2].name() : at->name();
}

bool has_parameter_in_values_table(std::span<const Token> tokens) {
  std::optional<int> table_depth;
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    const Token& token = tokens[i];
    if (token.is({"VALUES"}) && (i == 0 || tokens[i - 1].is({"(", "UNION", "ALL", "EXCEPT", "INTERSECT"}))) {
      table_depth = token.depth;
    } else if (token.depth < table_depth || (token.depth == table_depth && !token.is({"(", ")", ","}))) {
      table_depth.reset();
    } else if (token.depth - 1 == table_depth && (token.text[0] == '?' || token.is_native_placeholder())) {
      return true;
    }
  }
  return false;
}

bool has_conversion(std::span<const Token> tokens) {
  const auto converts = [](const Token& first, const Token& second) {
    return (first.text == "+" && second.text == "0") || (first.text == "*" && second.text == "1") ||
           (first.is({"AS", ","}) && second.is({"SIGNED", "UNSIGNED", "DECIMAL", "DOUBLE", "FLOAT"})) ||
           (first.depth > 0 && first.is({"AS"}) && second.is({"INT", "INTEGER", "DATE", "DATETIME", "TIME"}));
  };
  return std::ranges::adjacent_find(tokens, converts) != tokens.end();
}

bool leaves_variable_or_table(std::span<const Token> tokens) {
  const auto leaves = [](const Token& first, const Token& second) {
    return (first.text == ":" && second.text == "=") || (first.is({"INTO"}) && second.text[0] == '@') ||
           (first.is({"CREATE", "REPLACE"}) && second.is({"TEMPORARY"}));
  };
  return std::ranges::adjacent_find(tokens, leaves) != tokens.end();
}

bool is_pattern_or_limit(std::span<const Token> tokens, std::size_t at) {
  return (at > 0 && tokens[at - 1].is({"LIKE", "LIMIT", "OFFSET"})) ||
         (at > 2 && tokens[at - 1].text == "," && tokens[at - 3].is({"LIMIT"}));
}

}  // namespace

StatementText scan_statement(std::string_view sql) {
  const std::vector<Token> tokens = tokenize(sql, Engine::kMysql);
  // Only SQLite's named placeholders can be in doubt.
  const std::vector<Placeholder> placeholders = *find_placeholders(tokens, Engine::kMysql);
  StatementText out;
  out.has_parameter_in_values_table = has_parameter_in_values_table(tokens);
  out.has_conversion = has_conversion(tokens);
  Rewriter rewriter(sql);
  for (const Placeholder& placeholder : placeholders) {
    if (placeholder.number == 0) continue;  // the server refuses it
    rewriter.replace(tokens[placeholder.token], "?");
    if (!is_pattern_or_limit(tokens, placeholder.token)) out.operands.push_back(out.order.size());
    out.order.push_back(placeholder.number - 1);
    out.arguments = std::max(out.arguments, placeholder.number);
  }
  out.sql = std::move(rewriter).finish();
  auto operation = std::ranges::find_if(tokens, &Token::is_word);
  if (operation == tokens.end()) return out;
  // MariaDB's SET STATEMENT ... FOR is a prefix.
  if (operation->is({"SET"}) && tokens.end() - operation > 2 && operation[1].is({"STATEMENT"})) {
    const auto last = std::find_if(operation, tokens.end(), [](const Token& token) { return token.is({"FOR"}); });
    if (tokens.end() - last > 1) operation = last + 1;
  }
  if (operation->is({"WITH"})) {
    const auto main = std::find_if(operation, tokens.end(), [&](const Token& token) {
      return token.depth == operation->depth && (token.is_write() || token.is({"SELECT"}));
    });
    if (main != tokens.end()) operation = main;
  }
  out.kind = classify({operation, tokens.end()});
  out.runs_program = operation->is({"CALL", "IF", "CASE", "LOOP", "WHILE", "REPEAT", "FOR"});
  // A procedure may write to a variable among its arguments.
  const bool passes_variable =
      out.runs_program && std::ranges::any_of(tokens, [](const Token& token) { return token.text[0] == '@'; });
  out.changes_session = out.kind == StatementKind::kSetting || passes_variable || leaves_variable_or_table(tokens);
  out.operation = upper_case(operation->text);
  out.table = find_table({operation, tokens.end()});
  out.summary = out.table.empty() ? out.operation : out.operation + ' ' + out.table;
  return out;
}

}  // namespace skerry::sql::internal::mysql
