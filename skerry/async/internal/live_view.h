// SPDX-License-Identifier: Apache-2.0
//
// Lists live tasks from a signal handler: without locks, while other threads keep running and memory may be corrupt.
#pragma once

namespace skerry {
class Runtime;
}

namespace skerry::internal {

class SignalWriter;

/// How many tasks a crash report lists.
inline constexpr int kMaxCrashTasks = 200;

/// Opens what reading needs. False when the process has no descriptors left.
bool prepare_live_view();

/// The runtime whose tasks are shown; null for none. The last one that began to run, in a process with several.
void set_shown_runtime(Runtime* runtime);
/// `runtime` is not shown any more, if it was.
void forget_shown_runtime(Runtime* runtime);

/// Writes the running task and the live ones. From a signal handler, after prepare_live_view.
void write_live_tasks(SignalWriter& out) noexcept;

}  // namespace skerry::internal
