// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/internal/job_tables.h"

#include "skerry/sql/internal/portable_script.h"

namespace skerry::schedule::internal {

Task<> create_job_tables(sql::Database& database) {
  co_await database.fill_once("skerry_job_1", [](sql::Transaction& tx) {
    return sql::internal::portable_script(
        tx,
        "create table skerry_job (service {name} not null, name {name} not null, revision text not null, "
        "state {text} not null, primary key (service, name)) {strict};"
        "create table skerry_job_history (service {name} not null, name {name} not null, position {int64} not null, "
        "entry {text} not null, primary key (service, name, position)) {strict};");
  });
}

}  // namespace skerry::schedule::internal
