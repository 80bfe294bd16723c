// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/options.h"

#include "skerry/base/internal/edition.h"

namespace skerry::sql {

bool internal::is_strict_by_default() { return edition::has("sql.strict"); }

std::string internal::default_time_zone() { return edition::has("sql.utc") ? "UTC" : ""; }

Engine engine_of(std::string_view url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return Engine::kMysql;
  return url.starts_with("postgres://") || url.starts_with("postgresql://") ? Engine::kPostgres : Engine::kSqlite;
}

}  // namespace skerry::sql
