// SPDX-License-Identifier: Apache-2.0
//
// Lists live tasks from a signal handler: without locks, while other threads keep running and memory may be corrupt.
#pragma once

namespace skerry {
class Runtime;
}

namespace skerry::internal {

class SignalWriter;

/// Maximum number of tasks in a crash report.
inline constexpr int kMaxCrashTasks = 200;

/// Opens the pipe used to read memory. Returns false if the process is out of descriptors.
bool prepare_live_view();

/// Sets the runtime whose tasks are reported, or null. With several runtimes, the last one started wins.
void set_shown_runtime(Runtime* runtime);
/// Unregisters `runtime` if it is the one being reported.
void forget_shown_runtime(Runtime* runtime);

/// Writes the current task and all live tasks. Call from a signal handler, after prepare_live_view.
void write_live_tasks(SignalWriter& out, void (*before_each)()) noexcept;

}  // namespace skerry::internal
