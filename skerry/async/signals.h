// SPDX-License-Identifier: Apache-2.0
//
// SignalSet lets a task wait for signals instead of installing handlers. Create it at the start of main. It receives
// the signals whatever threads exist, such as those that a library starts when it is loaded.
//
//   SignalSet signals({SIGINT, SIGTERM});
//   Runtime runtime;
//   Result<int> signal = runtime.run([&] { return signals.next(); });
#pragma once

#include <csignal>
#include <functional>
#include <initializer_list>
#include <vector>

#include "skerry/async/internal/reactor.h"
#include "skerry/async/task.h"
#include "skerry/base/unique_fd.h"

namespace skerry {

class SignalSet {
 public:
  /// Blocks the signals for the calling thread and for the threads it starts later. On other threads, a handler passes
  /// them on.
  explicit SignalSet(std::initializer_list<int> signals);
  /// Unblocks them for the calling thread, and restores the earlier handlers.
  ~SignalSet();
  SignalSet(const SignalSet&) = delete;
  SignalSet& operator=(const SignalSet&) = delete;

  /// Waits for the next signal and returns its number. Use it from one task at a time.
  Task<int> next();

  /// Unblocks the signals for the calling thread, so that child processes do not start with them blocked.
  void unblock();
  /// Installs the handlers again, in case a library has replaced them.
  void reclaim();

 private:
  sigset_t set_{};
  std::vector<int> handled_;
  // Blocked signals arrive in `blocked_`, and the others through the pipe.
  UniqueFd blocked_;
  UniqueFd pipe_reader_;
  UniqueFd pipe_writer_;
};

/// Calls `stop`, which should begin a graceful shutdown, with the number of the first signal. A second signal exits the
/// process immediately with code 128 plus its number. A later SIGHUP is ignored, and so is the same signal from another
/// sender within 5 s (a launcher forwarding it). Runs until cancelled. `signals` must outlive the task.
Task<> stop_by_signal(SignalSet& signals, std::function<void(int)> stop);

}  // namespace skerry
