// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/callback.h"

#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/compute/internal/calling.h"
#include "skerry/telemetry/log.h"

namespace skerry::internal {

// The task is woken under the mutex, which it takes before it goes on. So its worker outlives the wake-up.
bool CallbackState::complete(const std::function<void()>& store) {
  std::unique_lock lock(mutex_);
  if (std::exchange(was_called_, true)) {
    lock.unlock();
    log::error("a callback was called twice; only its first answer counts");
    return false;
  }
  if (!is_waiting_) return false;
  store();
  is_answered_ = true;
  ended_.set();
  return true;
}

void CallbackState::lose_last_completer() {
  const std::lock_guard lock(mutex_);
  ended_.set();
}

bool CallbackState::end_wait() {
  std::unique_lock lock(mutex_);
  is_waiting_ = false;
  if (is_answered_) return true;
  lock.unlock();  // a stop callback may call the completer
  stop_.request_stop();
  return false;
}

Task<> CallbackState::wait(std::function<void()> start, std::chrono::milliseconds timeout) {
  co_await EndIfCancelled();
  const Defer if_cancelled([this] { end_wait(); });
  Result<> started;
  try {
    start();
  } catch (...) {
    started = fail(error_of_library("exception in from_callback"));
  }
  co_await std::move(started);
  const Result<> waited = co_await with_timeout(timeout, ended_.wait()).result();
  if (end_wait()) co_return;
  if (!waited) co_await Error::deadline_exceeded("no callback came within {} ms", timeout.count());
  co_await Error::internal(
      "a callback was destroyed without being called; call it on every path, if need be with an error")
      .with_private_message();
}

}  // namespace skerry::internal
