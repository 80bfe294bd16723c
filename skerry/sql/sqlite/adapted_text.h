// SPDX-License-Identifier: Apache-2.0
//
// Adapts the text of one statement before SQLite compiles it, and finds out what the connection must know of it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::sql::internal {

struct AdaptedText {
  /// The text with `?N` in place of `$N` where the order matters, and with OR ABORT in place of OR ROLLBACK.
  std::string sql;
  /// It had OR ROLLBACK, with which SQLite would also undo the other transactions of a group commit.
  bool rolls_back = false;
  /// It creates a trigger or a constraint that can roll back.
  bool declares_rollback = false;
  bool drops = false;
};

Result<AdaptedText> adapt_text(std::string_view sql);

/// SQLite takes an unknown name in double quotes for a string. Returns the statement with backticks, which it never
/// does that for, or an empty string if there is nothing to replace.
std::string with_backticks(std::string_view sql);

/// Whether the text has the keyword ROLLBACK.
bool mentions_rollback(std::string_view sql);
/// Whether the text has only white space, comments and semicolons.
bool has_no_statement(std::string_view sql);

}  // namespace skerry::sql::internal
