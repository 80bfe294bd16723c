// SPDX-License-Identifier: Apache-2.0
//
// supervised restarts a detached task that fails or panics. Without supervision, the task would be lost or would end
// the process.
//
//   go(supervised({.max_restarts = 5}, refresh_cache), cache);
//
// It wraps the callable, so it also works with go_named(), go_on(), go_anywhere() and scopes.
#pragma once

#include <chrono>
#include <concepts>
#include <expected>
#include <string>
#include <type_traits>
#include <utility>

#include "skerry/async/recover.h"
#include "skerry/async/task.h"
#include "skerry/resilience/backoff.h"

namespace skerry {

struct Supervision {
  /// The maximum number of consecutive restarts. If the last one also fails, the task ends with that error.
  int max_restarts = 10;
  /// The delay before each restart.
  BackoffPolicy backoff = {.first = std::chrono::milliseconds(100), .max = std::chrono::seconds(30)};
  /// A run that lasts this long resets the restart count and the backoff.
  std::chrono::nanoseconds stable_after = std::chrono::minutes(1);
};

namespace internal {

/// Counts and reports consecutive failures, and waits before the next run.
class Restarts {
 public:
  explicit Restarts(const Supervision& supervision) : supervision_(supervision), backoff_(supervision.backoff) {}

  void begin_run();
  /// Fails with `error` if no restarts are left.
  Task<> after_failure(Error error, std::string origin);

 private:
  const Supervision supervision_;
  Backoff backoff_;
  int restarts_ = 0;
  std::chrono::steady_clock::time_point begun_;
};

template <class F>
class Supervised {
 public:
  Supervised(Supervision supervision, F function) : supervision_(supervision), function_(std::move(function)) {}

  template <class... Args>
  Task<> operator()(Args... args) {
    static_assert((std::copy_constructible<Args> && ...),
                  "supervised: arguments must be copyable, because each restart needs a copy");
    Restarts restarts(supervision_);
    for (;;) {
      restarts.begin_run();
      Result<std::expected<void, CaughtPanic>> ended = co_await recovered(run(args...)).result();
      if (ended && *ended) co_return;
      std::string origin = ended ? ended->error().origin : std::string();
      Error error = ended ? ended->error().error() : std::move(ended).error();
      co_await restarts.after_failure(std::move(error), std::move(origin));
    }
  }

 private:
  // Runs inside recovered(), so that a panic before the first suspension is caught too.
  template <class... Args>
  Task<> run(Args... args) {
    (void)co_await function_(std::move(args)...);
  }

  Supervision supervision_;
  F function_;
};

}  // namespace internal

/// Returns a callable to pass to go() instead of `f`. f(args...) returns a Task, whose value is discarded. After each
/// failure, `f` is called again with copies of the arguments; success or cancellation ends the task. Every failure that
/// leads to a restart is reported to RuntimeOptions::on_report.
template <class F>
internal::Supervised<std::decay_t<F>> supervised(Supervision supervision, F&& f) {
  return {supervision, std::forward<F>(f)};
}

}  // namespace skerry
