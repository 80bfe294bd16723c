// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/sqlite/rollback_watch.h"

#include <algorithm>

#include "skerry/sql/sqlite/adapted_text.h"

namespace skerry::sql::internal {
namespace {

std::optional<std::int64_t> schema_version_of(Connection& connection) {
  const auto rows = connection.own_query<std::int64_t>("pragma schema_version");
  if (!rows || rows->empty()) return std::nullopt;
  return rows->front();
}

}  // namespace

bool RollbackWatch::allows_group(Connection& connection) {
  if (schema_version_ != schema_version_of(connection)) schema_version_.reset();
  // The version does not cover temporary triggers and tables.
  return schema_version_ && !can_roll_back_ && !connection.has_declared_rollback();
}

// The version is read first: if another process changes the schema meanwhile, allows_group() notices.
void RollbackWatch::look(Connection& connection) {
  if (schema_version_) return;
  const std::optional<std::int64_t> version = schema_version_of(connection);
  const auto definitions =
      connection.own_query<std::string>("select sql from sqlite_schema where instr(lower(sql), 'rollback')");
  if (!definitions) return;
  schema_version_ = version;
  can_roll_back_ = std::ranges::any_of(*definitions, mentions_rollback);
}

}  // namespace skerry::sql::internal
