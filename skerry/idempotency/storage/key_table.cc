// SPDX-License-Identifier: Apache-2.0
#include "skerry/idempotency/storage/key_table.h"

#include <boost/describe/class.hpp>

#include <algorithm>
#include <utility>

#include "skerry/durable/internal/rows.h"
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
  if (claims_++ % kClaimsPerPruning == 0)
    co_await durable::delete_oldest(database_, {"skerry_idempotency", "caller, id", "expires_at"}, clock_.now_ms() + 1,
                                    kMaxPrunedKeys);
  const std::int64_t now = clock_.now_ms();
  durable::RowClaim claim{
      .table = "skerry_idempotency",
      .key = {"caller", "id"},
      .columns = {"fingerprint", "attempt", "leased_until", "expires_at", "status", "response"},
      .values = sql::values(attempt->caller, attempt->key, attempt->fingerprint, attempt->id, now + lease_ms_,
                            now + lease_ms_ + retention_ms_, 0, nullptr, now, std::move(abandoned), attempt->id),
      .condition = "known.expires_at <= ? or (known.attempt in (?, ?) and known.status = 0)"};
  co_return co_await durable::claim_row(database_, std::move(claim));
}

Task<> KeyTable::finish(const Attempt* attempt, int status, std::optional<sql::Blob> response) {
  co_await durable::run_apart(
      database_, {"update skerry_idempotency set leased_until = 0, expires_at = ?, status = ?, response = ? "
                  "where caller = ? and id = ? and attempt = ?",
                  sql::values(clock_.now_ms() + retention_ms_, status, std::move(response), attempt->caller,
                              attempt->key, attempt->id)});
}

Task<> KeyTable::release(const Attempt* attempt) {
  co_await durable::run_apart(database_, {"delete from skerry_idempotency where caller = ? and id = ? and attempt = ?",
                                          sql::values(attempt->caller, attempt->key, attempt->id)});
}

}  // namespace skerry::idempotency
