// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/options.h"

#include "skerry/sql/backend/simulated_servers.h"
#include "skerry/sql/internal/sqlite_path.h"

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

Result<std::string> internal::sqlite_path(std::string_view url) {
  for (const std::string_view scheme : {"sqlite://", "sqlite:"}) {
    if (url.starts_with(scheme)) return std::string(url.substr(scheme.size()));
  }
  // Treated as a path, a mistyped URL or libpq's keyword form would put its password into a message or a file name.
  const bool names_server = url.starts_with("host=") || url.contains("dbname=") || url.contains("password=") ||
                            url.starts_with("postgres:") || url.starts_with("postgresql:") || url.contains("@tcp(");
  if (names_server || (url.find("://") < url.find('/') && !url.starts_with("file:"))) {
    return fail(
        Error::invalid_argument("unsupported database URL; use postgres://..., mysql://..., sqlite:PATH or a path"));
  }
  return std::string(url);
}

}  // namespace skerry::sql
