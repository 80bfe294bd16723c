// SPDX-License-Identifier: Apache-2.0
//
// Splits a migration file into statements, and adapts what was written for psql or sqlite3. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/sql/backend/tokens.h"

namespace skerry::sql::internal {

struct ScriptStatement {
  std::string sql;
  std::ptrdiff_t line = 0;
  /// It follows another statement between the same BEGIN and COMMIT, which are left out.
  bool continues_block = false;
  /// SET, RESET or a call of set_config.
  bool is_setting = false;
  /// VACUUM, or work on an index CONCURRENTLY.
  bool needs_no_transaction = false;
  /// What CREATE INDEX CONCURRENTLY names, as written.
  std::string index = {};
  std::string table = {};
  /// The temporary table, view or sequence that it creates, as written.
  std::string temporary = {};
};

/// An error starts with the line.
Result<std::vector<ScriptStatement>> split_script(std::string_view script, Engine engine);
/// The same for the tokens of a text that ends with a semicolon. A semicolon with a positive depth ends no statement.
Result<std::vector<ScriptStatement>> split_tokens(const std::string& text, std::span<const Token> all, Engine engine);

/// Makes PostgreSQL's settings last as long as their file. In a transaction they become local, or a pooler would pass
/// them on to other clients. Without one, a local setting outside a block would have no effect. A reset of the search
/// path leads to `search_path`, since the server's default has the tables of others.
void scope_settings(std::span<ScriptStatement> statements, bool in_transaction, std::string_view search_path);

}  // namespace skerry::sql::internal
