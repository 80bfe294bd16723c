// SPDX-License-Identifier: Apache-2.0
//
// Crash reports for SIGSEGV, SIGBUS, SIGFPE, SIGILL and SIGABRT. The report goes to standard error and contains the
// thread's stack, its running task, and all live tasks with what they are waiting for. The signal then takes its
// default action, including a core dump. Service and the `skerry` binary enable reports; other programs do so at the
// start of main:
//
//   int main() {
//     report_crashes();
//
// There is no recovery: after such a signal, the state of the process cannot be trusted.
#pragma once

#include <cstddef>

namespace skerry {

/// Enables crash reports for the whole process. Idempotent. Stack overflows are reported for the calling thread and for
/// runtime threads. A report has the innermost 64 awaiters of a task, and 16 enclosing scopes; an awaiter's line is
/// where its function starts. Coroutines called from a corrupt frame, or one above 128 KiB, may be missing. A function
/// passed to blocking() runs outside its task, so look for that task among the live ones.
void report_crashes();

namespace internal {

/// Installs an alternate signal stack for this thread, which is needed to report a stack overflow. Does nothing if the
/// thread already has one.
class SignalStack {
 public:
  SignalStack();
  ~SignalStack();
  SignalStack(const SignalStack&) = delete;
  SignalStack& operator=(const SignalStack&) = delete;

 private:
  /// Mostly needed for reading symbols. Untouched pages use no memory.
  static constexpr std::size_t kSize = 256 * 1024;
  void* memory_ = nullptr;
};

}  // namespace internal
}  // namespace skerry
