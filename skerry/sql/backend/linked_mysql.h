// SPDX-License-Identifier: Apache-2.0
//
// The MySQL engine is a library of its own, so that other programs do not carry it. skerry::sql refers to it by a weak
// symbol, and skerry::sql_mysql makes the linker include the definition.
#pragma once

#include <span>

#include "skerry/sql/backend/backend.h"

namespace skerry::sql::internal {

struct MigrationStep;
struct ScriptStatement;

/// The functions match those of postgres/postgres_backend.h, migration/script.h and migration/stepwise.h.
struct MysqlEngine {
  Task<std::unique_ptr<Backend>> (*open_primary)(DatabaseOptions);
  Task<std::unique_ptr<Backend>> (*open_replicas)(DatabaseOptions);
  Result<std::vector<ScriptStatement>> (*split_script)(std::string_view);
  Task<bool> (*apply_stepwise)(Transaction&, const MigrationStep*, std::span<const ScriptStatement>);
};

/// Whether MySQL has refused to create a table, a column or an index because it exists. A transaction can continue.
inline bool says_object_exists(const Error& error) {
  const std::string_view number = error.detail("mysql");
  return number == "1050" || number == "1060" || number == "1061";
}

/// Its address is null in a program without skerry::sql_mysql.
extern "C" [[gnu::weak]] const MysqlEngine* skerry_mysql_engine();

}  // namespace skerry::sql::internal
