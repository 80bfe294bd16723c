// SPDX-License-Identifier: Apache-2.0
//
// RunnerLoop implements Runner::run(). It advances due sagas, runs their calls, renews leases and updates metrics. It
// runs on one worker and needs no locks.
#pragma once

#include <atomic>
#include <chrono>
#include <map>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/saga/runner/state.h"
#include "skerry/saga/runner/turn.h"

namespace skerry::saga::internal {

class RunnerLoop {
 public:
  explicit RunnerLoop(RunnerState& state) : state_(state) {}
  RunnerLoop(const RunnerLoop&) = delete;
  RunnerLoop& operator=(const RunnerLoop&) = delete;

  /// Runs until cancelled, and then until the calls that cannot be repeated have ended.
  Task<> run();

 private:
  struct Deferral {
    int failures = 0;
    std::int64_t until_ms = 0;
  };

  Task<> work();
  Task<> drain();

  // The loop's children.
  Task<> renew();
  Task<> keep_house();
  Task<> watch_leases();

  /// Starts the turns that are due and returns the next due time.
  Task<durable::NextLook> begin_turns();
  Task<std::int64_t> begin_turns_of(const Plan* plan, std::int64_t now_ms);
  Task<> take_turn(std::string id);
  Task<Transit> read_transit(std::string id);
  /// Returns nullopt if another transaction is working on the saga, or the loop is stopping.
  Task<std::optional<std::vector<PendingCall>>> turn_transaction(std::string id);
  std::chrono::milliseconds defer(const std::string& id);
  Task<> disown(std::string id);
  Task<> release_idle_leases();

  void begin(std::vector<PendingCall> calls);
  Task<> make_call(PendingCall call);
  Task<Change> attempt(PendingCall call);
  Task<> conclude(PendingCall call, SagaEvent event, Change change);
  Task<std::vector<PendingCall>> conclude_transaction(PendingCall call, SagaEvent event, Change change);
  Task<> refresh_metrics();
  Task<> follow_clock();

  RunnerState& state_;
  Scope* scope_ = nullptr;
  Event stopping_;
  /// The calls that cannot be repeated, and those whose outcome is being stored, which may start such a call.
  std::size_t awaited_calls_ = 0;
  std::unordered_set<std::string> in_turn_;
  /// The last poll skipped due sagas (no capacity, or already in a turn), so poll again when that work finishes.
  bool passed_over_ = false;
  /// The number of in-flight calls per saga.
  std::unordered_map<std::string, std::size_t> calling_;
  /// For renew(), which may run on another worker.
  std::atomic<bool> is_calling_ = false;
  /// Sagas whose turn failed, such as one whose command cannot be published, and sagas that were locked.
  std::unordered_map<std::string, Deferral> deferred_;
  std::map<std::pair<std::string, int>, std::int64_t> reported_unknown_;
  std::int64_t last_house_ms_ = 0;
  /// How many more rounds look for rows from before the clock was set back.
  int future_looks_ = 1;
};

}  // namespace skerry::saga::internal
