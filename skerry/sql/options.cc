// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/options.h"

namespace skerry::sql {

Engine engine_of(std::string_view url) {
  if (url.starts_with("mysql://") || url.starts_with("mariadb://")) return Engine::kMysql;
  return url.starts_with("postgres://") || url.starts_with("postgresql://") ? Engine::kPostgres : Engine::kSqlite;
}

}  // namespace skerry::sql
