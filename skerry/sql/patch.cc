// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/patch.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {
namespace {

// Whether the SET clause that has the marker also assigns to this column.
bool assigns_beside(std::span<const Token> tokens, const Token& marker, std::string_view column) {
  const auto at = static_cast<std::size_t>(&marker - tokens.data());
  std::size_t start = at;
  while (start > 0 && !tokens[start].is({"SET"})) --start;
  bool in_target = true;
  for (std::size_t i = start + 1; i < tokens.size() && tokens[i].depth >= marker.depth; ++i) {
    const Token& token = tokens[i];
    if (in_target && equals_ignoring_case(token.name(), column)) return true;
    if (token.depth > marker.depth) continue;
    if (token.is({"WHERE", "RETURNING", "SET"}) || (token.is({"FROM"}) && !tokens[i - 1].is({"DISTINCT"}))) break;
    if (i == at || token.is({",", "="})) in_target = token.text == ",";
  }
  return false;
}

}  // namespace

Result<Statement> patch_statement(Engine engine, std::string_view sql, std::vector<ColumnChange> changes,
                                  std::vector<Value> arguments) {
  constexpr std::string_view kMarker = "{changes}";
  const std::vector<Token> tokens = tokenize(sql, engine);
  const auto offset = [sql](const Token& token) { return static_cast<std::size_t>(token.text.data() - sql.data()); };
  const auto is_marker = [&](const Token& token) { return sql.substr(offset(token)).starts_with(kMarker); };
  const auto is_plain = [&](const Placeholder& placeholder) { return tokens[placeholder.token].text == "?"; };
  const auto placeholders = find_placeholders(tokens, engine);
  if (std::ranges::count_if(tokens, is_marker) != 1 || !placeholders || placeholders->size() != arguments.size() ||
      !std::ranges::all_of(*placeholders, is_plain)) {
    return fail(Error::internal("sql::patch needs one {} and a plain ? for each of its {} arguments: {}", kMarker,
                                arguments.size(), sql)
                    .as_server_fault());
  }
  const auto marker = std::ranges::find_if(tokens, is_marker);
  auto position = std::ranges::count(tokens.begin(), marker, std::string_view("?"), &Token::text);
  std::string assignments;
  for (ColumnChange& change : changes) {
    // PostgreSQL refuses this itself. The others keep the last assignment, so a client could overrule the statement.
    if (engine != Engine::kPostgres && assigns_beside(tokens, *marker, change.column)) {
      return fail(Error::internal("multiple assignments to the column {} in sql::patch; remove it from the struct or "
                                  "from the statement: {}",
                                  change.column, sql)
                      .as_server_fault());
    }
    if (!change.value) continue;
    assignments +=
        fmt::format("{}{} = ?", assignments.empty() ? "" : ", ", quote_identifier(lower_case(change.column)));
    arguments.insert(arguments.begin() + position++, *std::move(change.value));
  }
  if (assignments.empty()) assignments = fmt::format("{0} = {0}", quote_identifier(lower_case(changes.front().column)));
  return Statement{std::string(sql).replace(offset(*marker), kMarker.size(), assignments), std::move(arguments)};
}

}  // namespace skerry::sql::internal
