// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/options.h"

#include "skerry/sql/backend/simulated_servers.h"

namespace skerry::sql {

// The simulator tells whose read it is by the task that sends it.
std::size_t internal::default_shared_reads() {
  constexpr std::size_t kSharedReads = 16;
  return simulated_servers() == nullptr ? kSharedReads : 1;
}

Engine engine_of(std::string_view url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return Engine::kMysql;
  return url.starts_with("postgres://") || url.starts_with("postgresql://") ? Engine::kPostgres : Engine::kSqlite;
}

}  // namespace skerry::sql
