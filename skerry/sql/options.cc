// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/options.h"

#include "skerry/base/internal/edition.h"
#include "skerry/sql/backend/simulated_servers.h"

namespace skerry::sql {

bool internal::is_strict_by_default() { return edition::has("sql.strict"); }

std::string internal::default_time_zone() { return edition::has("sql.utc") ? "UTC" : ""; }

// The simulator tells whose read it is by the task that sends it.
std::size_t internal::default_shared_reads() {
  constexpr std::size_t kSharedReads = 16;
  return edition::has("sql.shared_reads") && simulated_servers() == nullptr ? kSharedReads : 1;
}

Engine engine_of(std::string_view url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return Engine::kMysql;
  return url.starts_with("postgres://") || url.starts_with("postgresql://") ? Engine::kPostgres : Engine::kSqlite;
}

}  // namespace skerry::sql
