// SPDX-License-Identifier: Apache-2.0
//
// SharedReads sends the reads that the tasks of a worker start together over one connection, in one write
// (PostgresOptions::max_shared_reads). Such a convoy has a task of its own, so that it outlives any of its callers.
// Each read is a transaction of its own. Whatever is unusual about a read, it is left to the ordinary path: a retry, a
// timeout of its own, a pooler. Thread-safe.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>

#include "skerry/base/internal/throttle.h"
#include "skerry/sql/pool/session_pool.h"
#include "skerry/sql/postgres/statement_text.h"

namespace skerry::sql::internal::postgres {

/// A statement has a convoy to itself until it has been this quick so many times in a row.
inline constexpr std::chrono::milliseconds kQuickRead{20};
inline constexpr int kQuickReadsToShare = 10;
/// A convoy is full once its reads are expected to take this long together.
inline constexpr std::chrono::milliseconds kMaxConvoyWork{5};
/// They also take a read out of its convoy if it has held up others for this long.
inline constexpr std::chrono::milliseconds kStalledRead{100};
/// That needs cancel requests. If a read outlasts them for this long, no read shares a connection for a while.
inline constexpr std::chrono::seconds kCancelPatience{1};
inline constexpr std::chrono::minutes kSharingPause{10};
/// Nor does one while a function of the database may catch them, which is looked up this often.
inline constexpr std::chrono::minutes kFunctionLookInterval{1};

class Session;

class SharedReads : public std::enable_shared_from_this<SharedReads> {
 public:
  using Fetch = std::function<Task<std::vector<Row>>(Call, bool is_retry)>;

  SharedReads(std::shared_ptr<SessionPool> pool, std::size_t max_reads);

  /// Uses `alone` for a call that has to take the ordinary path.
  Task<std::vector<Row>> fetch(Call call, Fetch alone);

 private:
  struct KnownStatement;
  struct Read;
  struct Convoy;
  struct TextHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  // Returns null if the call has to take the ordinary path.
  std::shared_ptr<KnownStatement> shareable(const Call& call);
  std::shared_ptr<Convoy> start_convoy();
  std::shared_ptr<Convoy> boarding_convoy();
  void end_boarding(const Convoy& convoy);
  static Task<> wait_for_answer(Convoy* convoy, Read* read);
  static Task<> run(std::shared_ptr<SharedReads> self, std::shared_ptr<Convoy> convoy);
  Task<> watch_for_trouble(Convoy* convoy);
  void pause_sharing(const Convoy& convoy);
  Task<> look_for_catching_function(Session* session, PooledSession::Timeout timeout);
  Task<> settle_doubts(Convoy* convoy, PooledSession::Timeout timeout);
  Task<> travel(Convoy* convoy);

  const std::shared_ptr<SessionPool> pool_;
  const std::size_t max_reads_;
  std::atomic<bool> may_cancel_{false};
  std::atomic<bool> has_said_why_{false};
  skerry::internal::Throttle function_looks_{kFunctionLookInterval};
  std::atomic<bool> is_behind_pooler_{false};
  std::mutex mutex_;
  std::optional<std::chrono::steady_clock::time_point> paused_until_;
  std::unordered_map<std::string, std::shared_ptr<KnownStatement>, TextHash, std::equal_to<>> statements_;
  // The convoys that have no connection yet, and still have room.
  std::unordered_map<const Worker*, std::shared_ptr<Convoy>> boarding_;
};

}  // namespace skerry::sql::internal::postgres
