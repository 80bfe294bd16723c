// SPDX-License-Identifier: Apache-2.0
#include "skerry/idempotency/storage/key_table.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <utility>

#include "skerry/idempotency/internal/key_schema.h"

namespace skerry::idempotency {
namespace {

// Claims delete expired keys faster than they add new ones.
constexpr std::uint32_t kClaimsPerPruning = 32;
constexpr int kMaxPrunedKeys = 256;

constexpr std::int64_t kCountedKeysPerAllowance = 100;
// A caller that is forgotten is counted again.
constexpr std::size_t kMaxAllowances = 4096;

}  // namespace

BOOST_DESCRIBE_STRUCT(KeyRow, (), (fingerprint, attempt, is_leased, status, response))

Task<std::optional<KeyRow>> KeyTable::find(const Attempt* attempt) {
  if (!exists_) {
    co_await create_key_table(database_);
    exists_ = true;
  }
  const std::int64_t now = co_await clock_.synchronize(database_);
  co_return co_await database_.one<KeyRow>(
      "select fingerprint, attempt, leased_until > ?1 as is_leased, status, response from skerry_idempotency "
      "where caller = ?2 and id = ?3 and expires_at > ?1",
      now, attempt->caller, attempt->key);
}

Task<bool> KeyTable::admit_key(std::string caller, std::int64_t max_keys) {
  if (take_allowance(caller)) co_return true;
  const auto count = co_await database_.exactly_one<std::int64_t>(
      "select count(*) from skerry_idempotency where caller = ? and expires_at > ?", caller, clock_.now_ms());
  set_allowance(std::move(caller), std::min(count / kCountedKeysPerAllowance, max_keys - count - 1));
  co_return count < max_keys;
}

bool KeyTable::take_allowance(const std::string& caller) {
  const std::lock_guard lock(mutex_);
  const auto entry = allowances_.find(caller);
  if (entry == allowances_.end()) return false;
  allowances_.touch(entry);
  if (--entry->value == 0) allowances_.erase(entry);
  return true;
}

void KeyTable::set_allowance(std::string caller, std::int64_t keys) {
  const std::lock_guard lock(mutex_);
  allowances_.erase(caller);
  if (keys > 0) allowances_.insert(std::move(caller), keys);
  if (allowances_.size() > kMaxAllowances) allowances_.erase(allowances_.begin());
}

Task<bool> KeyTable::claim(const Attempt* attempt, std::string abandoned) {
  const bool on_mysql = database_.engine() == sql::Engine::kMysql;
  if (claims_++ % kClaimsPerPruning == 0) {
    const char* prune =
        on_mysql ? "delete from skerry_idempotency where expires_at <= ? order by expires_at limit ?"
                 : "delete from skerry_idempotency where expires_at <= ?1 and (caller, id) in "
                   "(select caller, id from skerry_idempotency where expires_at <= ?1 order by expires_at limit ?2)";
    co_await database_.execute(prune, clock_.now_ms(), kMaxPrunedKeys);
  }
  const std::int64_t now = clock_.now_ms();
  const std::vector<sql::Value> row =
      sql::values(attempt->caller, attempt->key, attempt->fingerprint, attempt->id, now + lease_ms_,
                  now + lease_ms_ + retention_ms_, now, std::move(abandoned));
  if (on_mysql) {
    std::vector<sql::Statement> statements{
        {"insert into skerry_idempotency values (?, ?, ?, ?, ?, ?, 0, null) on duplicate key update id = id",
         {row.begin(), row.begin() + 6}},
        {"update skerry_idempotency set fingerprint = ?3, attempt = ?4, leased_until = ?5, expires_at = ?6, "
         "status = 0, response = null "
         "where caller = ?1 and id = ?2 and (expires_at <= ?7 or (attempt in (?8, ?4) and status = 0))",
         row}};
    const auto results = co_await database_.batch(std::move(statements));
    co_return results.back().changes == 1;
  }
  const std::int64_t changed = co_await database_.execute(
      "insert into skerry_idempotency as known values (?, ?, ?, ?, ?, ?, 0, null) on conflict (caller, id) do update "
      "set fingerprint = excluded.fingerprint, attempt = excluded.attempt, leased_until = excluded.leased_until, "
      "expires_at = excluded.expires_at, status = 0, response = null "
      "where known.expires_at <= ? or (known.attempt in (?, excluded.attempt) and known.status = 0)",
      row);
  co_return changed == 1;
}

Task<> KeyTable::finish(const Attempt* attempt, int status, std::optional<sql::Blob> response) {
  co_await database_.execute(
      "update skerry_idempotency set leased_until = 0, expires_at = ?, status = ?, response = ? "
      "where caller = ? and id = ? and attempt = ?",
      clock_.now_ms() + retention_ms_, status, std::move(response), attempt->caller, attempt->key, attempt->id);
}

Task<> KeyTable::release(const Attempt* attempt) {
  co_await database_.execute("delete from skerry_idempotency where caller = ? and id = ? and attempt = ?",
                             attempt->caller, attempt->key, attempt->id);
}

}  // namespace skerry::idempotency
