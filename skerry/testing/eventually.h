// SPDX-License-Identifier: Apache-2.0
//
// Waits in a test until a condition holds, so that the test does not have to sleep for a guessed time. Works with any
// test framework, and in a simulation.
//
//   co_await skerry::testing::eventually([&] { return received.size() == 3; });
#pragma once

#include <chrono>
#include <source_location>
#include <type_traits>

#include "skerry/async/sleep.h"
#include "skerry/async/task.h"
#include "skerry/base/clock.h"

namespace skerry::testing {

struct EventuallyOptions {
  std::chrono::milliseconds timeout = std::chrono::seconds(100);
  /// The pause between two checks. Zero only yields to the other ready tasks, which catches short-lived states; do not
  /// use zero in a simulation, whose clock stands still while a task is ready.
  std::chrono::milliseconds poll_interval{1};
};

/// Calls `condition`, which returns bool or Task<bool>, on the calling task until the result is true. Fails with the
/// condition's error, or after the timeout with DEADLINE_EXCEEDED and the caller's file and line. The timeout does not
/// interrupt a running check. Cancellation ends the wait.
template <class Condition>
Task<> eventually(Condition condition, EventuallyOptions options = {},
                  std::source_location caller = std::source_location::current()) {
  const auto start = steady_now();
  for (;;) {
    if constexpr (std::is_same_v<std::invoke_result_t<Condition&>, Task<bool>>) {
      const bool holds = co_await condition();
      if (holds) co_return;
    } else {
      if (condition()) co_return;
    }
    if (std::chrono::duration_cast<std::chrono::milliseconds>(steady_now() - start) >= options.timeout) {
      co_await Error::deadline_exceeded("{}:{}: the condition was still false after {} ms", caller.file_name(),
                                        caller.line(), options.timeout.count());
    }
    if (options.poll_interval.count() > 0) {
      co_await sleep(options.poll_interval);
    } else {
      co_await yield();
    }
  }
}

}  // namespace skerry::testing
