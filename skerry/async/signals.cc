// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/signals.h"

#include <pthread.h>
#include <sys/signalfd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdlib>

#include "skerry/async/internal/ready_wait.h"
#include "skerry/async/internal/worker.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"

namespace skerry {
namespace {

// For this long, the same signal from another sender is a copy of the first one: a launcher in this process group has
// received the signal too and forwards it.
constexpr std::chrono::seconds kForwardedSignalWindow{5};

// The process that sent the signal which next() last returned on this thread; 0 for the terminal.
thread_local std::uint32_t last_signal_sender = 0;

}  // namespace

SignalSet::SignalSet(std::initializer_list<int> signals) {
  ::sigemptyset(&set_);
  for (const int signal : signals) ::sigaddset(&set_, signal);
  ::pthread_sigmask(SIG_BLOCK, &set_, nullptr);
  fd_.reset(::signalfd(-1, &set_, SFD_NONBLOCK | SFD_CLOEXEC));
  SKERRY_CHECK(fd_, "cannot create a file descriptor for signals; raise `ulimit -n`");
}

SignalSet::~SignalSet() { ::pthread_sigmask(SIG_UNBLOCK, &set_, nullptr); }

Task<int> SignalSet::next() {
  internal::ScopedWatch watch(fd_.get());
  for (;;) {
    signalfd_siginfo info{};
    if (::read(fd_.get(), &info, sizeof info) == sizeof info) {
      last_signal_sender = info.ssi_pid;
      co_return static_cast<int>(info.ssi_signo);
    }
    if (errno != EAGAIN && errno != EINTR) co_return system_error(errno, "signalfd");
    co_await watch.readable();
  }
}

Task<> stop_by_signal(SignalSet& signals, std::function<void(int)> stop) {
  const int first = co_await signals.next();
  const std::uint32_t first_sender = last_signal_sender;
  const auto copies_until = steady_now() + kForwardedSignalWindow;
  stop(first);
  for (;;) {
    const int again = co_await signals.next();
    const bool forwarded = again == first && last_signal_sender != first_sender && steady_now() < copies_until;
    // Closing a terminal sends SIGHUP twice, from the shell and from the kernel, and is no request to hurry.
    if (!forwarded && again != SIGHUP) std::_Exit(128 + again);
  }
}

}  // namespace skerry
