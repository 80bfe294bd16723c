// SPDX-License-Identifier: Apache-2.0
//
// The table of idempotency keys. Each change is one conditional statement, so instances need no other lock. Times are
// the database's, in milliseconds since 1970.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

#include "skerry/base/internal/lru_map.h"
#include "skerry/sql/database.h"
#include "skerry/sql/internal/database_clock.h"

namespace skerry::idempotency {

/// One request's use of a key.
struct Attempt {
  std::string caller;
  std::string key;
  std::string fingerprint;
  /// Random, so that an attempt that was taken over changes nothing.
  std::string id;
};

struct KeyRow {
  std::string fingerprint;
  std::string attempt;
  bool is_leased = false;
  /// 0 until the handler has answered.
  int status = 0;
  /// The headers and the body, if they could be stored.
  std::optional<sql::Blob> response;
};

/// Thread-safe. The attempts must outlive the tasks. A change whose commit was not confirmed can be repeated.
class KeyTable {
 public:
  KeyTable(sql::Database& database, std::chrono::milliseconds lease, std::chrono::milliseconds retention)
      : database_(database), lease_ms_(lease.count()), retention_ms_(retention.count()) {}

  /// Returns the key's row unless it has expired. Call it first: it creates the table and reads the clock.
  Task<std::optional<KeyRow>> find(const Attempt* attempt);
  /// Whether the caller may add a key. After counting N keys, it admits up to N / 100 more without counting again.
  Task<bool> admit_key(std::string caller, std::int64_t max_keys);
  /// Leases the key if it is new, has expired, or still belongs to the unanswered attempt `abandoned`.
  Task<bool> claim(const Attempt* attempt, std::string abandoned);
  /// Ends the lease.
  Task<> finish(const Attempt* attempt, int status, std::optional<sql::Blob> response);
  /// Forgets the key.
  Task<> release(const Attempt* attempt);

 private:
  bool take_allowance(const std::string& caller);
  void set_allowance(std::string caller, std::int64_t keys);

  sql::Database& database_;
  const std::int64_t lease_ms_;
  const std::int64_t retention_ms_;
  sql::internal::DatabaseClock clock_;
  std::atomic<bool> exists_{false};
  std::atomic<std::uint32_t> claims_{0};
  std::mutex mutex_;
  /// How many keys each caller may add before the next count. Always positive.
  LruMap<std::string, std::int64_t> allowances_;
};

}  // namespace skerry::idempotency
