// SPDX-License-Identifier: Apache-2.0
#include "skerry/idempotency/internal/key_schema.h"

#include <string_view>

#include "skerry/sql/internal/portable_script.h"

namespace skerry::idempotency {
namespace {

constexpr std::string_view kKeyTableScript =
    "create table skerry_idempotency (caller {name} not null, id {name} not null, fingerprint text not null, "
    "attempt text not null, leased_until {int64} not null, expires_at {int64} not null, status {int64} not null, "
    "response {blob}, primary key (caller, id)) {strict};"
    "create index skerry_idempotency_by_caller on skerry_idempotency (caller, expires_at);"
    "create index skerry_idempotency_by_expiry on skerry_idempotency (expires_at);";

}  // namespace

Task<> create_key_table(sql::Database& database) {
  co_await database.fill_once("skerry_idempotency_1",
                              [](sql::Transaction& tx) { return sql::internal::portable_script(tx, kKeyTableScript); });
}

}  // namespace skerry::idempotency
