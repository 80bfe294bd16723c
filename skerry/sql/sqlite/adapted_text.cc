// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/adapted_text.h"

#include <algorithm>
#include <vector>

#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {
namespace {

bool is_rollback(const Token& token) { return token.is({"ROLLBACK"}); }

}  // namespace

Result<AdaptedText> adapt_text(std::string_view sql) {
  // SQLite would ignore what follows it.
  if (sql.contains('\0')) return fail(Error::internal("the SQL text contains a NUL character"));
  const std::vector<Token> tokens = tokenize(sql, Engine::kSqlite);
  auto placeholders = find_placeholders(tokens, Engine::kSqlite);
  if (!placeholders) return fail(std::move(placeholders));
  AdaptedText out;
  Rewriter rewriter(sql);
  const auto first = std::ranges::find_if(tokens, &Token::is_word);
  const bool defines = first != tokens.end() && first->is({"CREATE", "ALTER"});
  out.drops = first != tokens.end() && first->is({"DROP"});
  out.declares_rollback = defines && std::ranges::any_of(tokens, is_rollback);
  auto placeholder = placeholders->begin();
  for (std::size_t i = 0; i < tokens.size(); ++i) {
    if (placeholder != placeholders->end() && placeholder->token == i) {
      if (tokens[i].is_native_placeholder()) rewriter.replace(tokens[i], fmt::format("?{}", placeholder->number));
      ++placeholder;
    } else if (!defines && i >= 2 && is_rollback(tokens[i]) && tokens[i - 1].is({"OR"}) && tokens[i - 2].is_write()) {
      rewriter.replace(tokens[i], "abort");
      out.rolls_back = true;
    }
  }
  out.sql = std::move(rewriter).finish();
  return out;
}

std::string with_backticks(std::string_view sql) {
  if (!sql.contains('"')) return {};
  const std::vector<Token> tokens = tokenize(sql, Engine::kSqlite);
  // Compiling these has effects, and they name no columns.
  const auto first = std::ranges::find_if(tokens, &Token::is_word);
  if (first == tokens.end() || first->is({"PRAGMA", "DROP", "EXPLAIN"})) return {};
  Rewriter rewriter(sql);
  bool replaced = false;
  for (const Token& token : tokens) {
    if (token.text[0] != '"') continue;
    std::string name = "`";
    for (std::size_t i = 1; i + 1 < token.text.size(); ++i) {
      name.append(token.text[i] == '`' ? 2 : 1, token.text[i]);
      if (token.text[i] == '"') ++i;
    }
    rewriter.replace(token, name + '`');
    replaced = true;
  }
  return replaced ? std::move(rewriter).finish() : std::string();
}

bool mentions_rollback(std::string_view sql) {
  return std::ranges::any_of(tokenize(sql, Engine::kSqlite), is_rollback);
}

bool has_no_statement(std::string_view sql) {
  return std::ranges::all_of(tokenize(sql, Engine::kSqlite), [](const Token& token) { return token.text == ";"; });
}

}  // namespace skerry::sql::internal
