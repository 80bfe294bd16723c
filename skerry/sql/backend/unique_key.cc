// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/unique_key.h"

#include <algorithm>
#include <set>

#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {
namespace {

// From the first opening parenthesis through the one that closes it.
std::vector<Token> key_tokens(std::string_view text, Engine engine) {
  const std::vector<Token> all = tokenize(text, engine);
  const auto open = std::ranges::find(all, "(", &Token::text);
  const auto close = std::find_if(open, all.end(), [](const Token& one) { return one.text == ")" && one.depth == 0; });
  if (close == all.end()) return {};
  return {open, close + 1};
}

}  // namespace

Error with_duplicate_columns(Error error, std::span<const std::string> columns) {
  std::set<std::string> seen;
  for (const std::string& column : columns) {
    const auto [name, is_new] = seen.insert(lower_case(column));
    if (is_new) error = std::move(error).with_detail(kDuplicateColumn, *name);
  }
  return error;
}

// The server writes keywords in upper case, and quotes every name that is not in lower case.
std::vector<std::string> postgres_key_columns(std::string_view detail) {
  if (!detail.contains(")=(")) return {};
  const std::vector<Token> key = key_tokens(detail.substr(detail.find('(')), Engine::kPostgres);
  std::vector<std::string> columns;
  bool in_type = false;  // such as `::character varying`
  for (std::size_t i = 1; i + 1 < key.size(); ++i) {
    const Token& token = key[i];
    const bool is_name = token.text[0] == '"' || (token.is_word() && token.text == lower_case(token.text));
    in_type = token.is({":", "COLLATE"}) || (in_type && (is_name || token.text == "."));
    const bool is_keyword = token.is({"TRUE", "FALSE"}) || (i >= 2 && key[i - 2].text == "EXTRACT");
    if (is_name && !in_type && !is_keyword && !key[i + 1].is({"(", "."})) columns.push_back(token.name());
  }
  return columns;
}

std::vector<std::string> sqlite_key_columns(std::string_view list) {
  const std::string separator = fmt::format(", {}.", take_until(list, '.'));
  std::vector<std::string> columns;
  while (!list.empty()) {
    columns.emplace_back(list.substr(0, list.find(separator)));
    list.remove_prefix(std::min(list.size(), columns.back().size() + separator.size()));
  }
  return columns;
}

std::vector<std::string> sqlite_index_columns(std::string_view sql, std::span<const std::string> table_columns) {
  const std::vector<Token> key = key_tokens(sql, Engine::kSqlite);
  std::vector<std::string> columns;
  for (std::size_t i = 1; i + 1 < key.size(); ++i) {
    if (key[i - 1].is({"AS", "COLLATE"}) || key[i + 1].text == "(") continue;
    const std::string name = key[i].name();
    for (const std::string& column : table_columns) {
      if (equals_ignoring_case(column, name)) columns.push_back(column);
    }
  }
  return columns;
}

}  // namespace skerry::sql::internal
