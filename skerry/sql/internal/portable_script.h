// SPDX-License-Identifier: Apache-2.0
//
// Lets Skerry's modules define their tables once for both engines.
#pragma once

#include <fmt/core.h>

#include <string_view>

#include "skerry/sql/transaction.h"

namespace skerry::sql::internal {

/// Runs a script with placeholders. Column types: {int64}, {blob}, and {serial} for a primary key whose values ascend
/// and are never reused. Table options: {strict}, and {clustered} for a strict table that is stored in key order.
inline Task<> portable_script(Transaction& tx, std::string_view script) {
  const auto word = [&tx](const char* sqlite, const char* postgres) {
    return tx.engine() == Engine::kSqlite ? sqlite : postgres;
  };
  return tx.script(fmt::format(
      fmt::runtime(script), fmt::arg("int64", word("integer", "bigint")), fmt::arg("blob", word("blob", "bytea")),
      fmt::arg("serial", word("integer primary key autoincrement", "bigint generated always as identity primary key")),
      fmt::arg("strict", word("strict", "")), fmt::arg("clustered", word("strict, without rowid", ""))));
}

}  // namespace skerry::sql::internal
