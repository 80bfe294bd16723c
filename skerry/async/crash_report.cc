// SPDX-License-Identifier: Apache-2.0
//
// The handler may interrupt any code, so it takes no locks and does not allocate. It reads memory that other threads
// write through the kernel, which rejects invalid pointers.
#include "skerry/async/crash_report.h"

#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <csignal>
#include <cstring>
#include <ctime>
#include <span>

#include "skerry/async/diagnostics/code_place.h"
#include "skerry/async/diagnostics/signal_writer.h"
#include "skerry/async/internal/live_view.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/old_glibc.h"

namespace skerry {

namespace internal {
namespace {

constexpr std::array kCrashSignals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT};
constexpr std::array kCrashSignalNames{"SEGV", "BUS", "FPE", "ILL", "ABRT"};
// The process is killed if the report hangs for this long. On a busy machine, a report that advances may take longer,
// but not much longer than kSlowReportSeconds.
constexpr unsigned kReportSeconds = 10;
constexpr std::time_t kSlowReportSeconds = 50;
constexpr unsigned kOwnHandlerSeconds = 60;

const char* signal_name(int signal) {
  for (std::size_t i = 0; i < kCrashSignals.size(); ++i) {
    if (kCrashSignals[i] == signal) return kCrashSignalNames[i];
  }
  return "?";
}

// Only the reporting thread calls it. A simulation takes a service's use of the exact clocks for an escape.
void renew_alarm() {
  static constinit std::time_t deadline = 0;
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC_COARSE, &now);  // tidy: allow(clock) a signal handler needs the real time
  if (deadline == 0) deadline = now.tv_sec + kSlowReportSeconds;
  if (now.tv_sec < deadline) ::alarm(kReportSeconds);
}

void write_stack(SignalWriter& out, const void* context) {
  std::array<const void*, kMaxStackFrames> stack;
  const std::size_t size = capture_interrupted_stack(context, stack);
  // All but the first are return addresses.
  for (std::size_t i = 1; i < size; ++i) stack[i] = call_code(stack[i]);
  write_code_places(out, "    ", std::span(stack).first(size));
}

void write_report(int signal, const siginfo_t* info, const void* context) {
  SignalWriter out(STDERR_FILENO);
  std::array<char, 16> thread{};
  ::prctl(PR_GET_NAME, thread.data());
  out.write("\n*** fatal signal SIG");
  out.write(signal_name(signal));
  if (signal == SIGSEGV || signal == SIGBUS) {
    out.write(" at address ");
    out.write_address(info->si_addr);
  }
  out.write(", in thread ");
  out.write(thread.data());
  out.write("\n");
  out.flush();
  write_stack(out, context);
  write_live_tasks(out, renew_alarm);
  out.write("*** end of report\n");
}

using CrashActions = std::array<struct sigaction, kCrashSignals.size()>;

CrashActions installed_crash_actions() noexcept {
  CrashActions actions{};
  for (std::size_t i = 0; i < actions.size(); ++i) ::sigaction(kCrashSignals[i], nullptr, &actions[i]);
  return actions;
}

// The program's own handlers, such as one that flushes its log or writes a minidump.
constinit CrashActions own_crash_actions{};
#if defined(SKERRY_SANITIZED)
const CrashActions kSanitizerActions = installed_crash_actions();
#else
constexpr CrashActions kSanitizerActions{};
#endif

void call_own_handler(int signal, siginfo_t* info, void* context) {
  const auto index = static_cast<std::size_t>(std::ranges::find(kCrashSignals, signal) - kCrashSignals.begin());
  const struct sigaction& own = own_crash_actions[index];
  if (own.sa_handler == SIG_DFL || own.sa_handler == SIG_IGN || own.sa_handler == kSanitizerActions[index].sa_handler)
    return;
  if ((own.sa_flags & SA_SIGINFO) != 0) return own.sa_sigaction(signal, info, context);
  own.sa_handler(signal);
}

void on_crash(int signal, siginfo_t* info, void* context) {
  static std::atomic<pid_t> reporter{0};
  pid_t before = 0;
  if (reporter.compare_exchange_strong(before, kernel_thread_id())) {
    std::signal(SIGALRM, SIG_DFL);
    renew_alarm();
    write_report(signal, info, context);
    ::alarm(kOwnHandlerSeconds);
    call_own_handler(signal, info, context);
  } else if (before != kernel_thread_id()) {
    // Another thread is already reporting and will terminate the process.
    for (;;) ::pause();
  }
  std::signal(signal, SIG_DFL);
  // Delivered when this handler returns to the interrupted code, so the core dump shows that location.
  std::raise(signal);
}

}  // namespace

SignalStack::SignalStack() {
  stack_t current{};
  if (::sigaltstack(nullptr, &current) != 0 || (current.ss_flags & SS_DISABLE) == 0) return;
  void* memory = ::mmap(nullptr, kSize, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (memory == MAP_FAILED) return;
  const stack_t stack{.ss_sp = memory, .ss_flags = 0, .ss_size = kSize};
  if (::sigaltstack(&stack, nullptr) == 0) {
    memory_ = memory;
  } else {
    ::munmap(memory, kSize);
  }
}

SignalStack::~SignalStack() {
  if (memory_ == nullptr) return;
  const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
  ::sigaltstack(&none, nullptr);
  ::munmap(memory_, kSize);
}

}  // namespace internal

void report_crashes() {
  // Lives as long as the process, because the caller is the main thread.
  static const internal::SignalStack stack_of_main;
  static const bool prepared = internal::prepare_live_view();
  if (!prepared) return;
  struct sigaction action{};
  action.sa_sigaction = internal::on_crash;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  const internal::CrashActions earlier = internal::installed_crash_actions();
  for (std::size_t i = 0; i < earlier.size(); ++i) {
    if (earlier[i].sa_sigaction != internal::on_crash) internal::own_crash_actions[i] = earlier[i];
    ::sigaction(internal::kCrashSignals[i], &action, nullptr);
  }
}

}  // namespace skerry
