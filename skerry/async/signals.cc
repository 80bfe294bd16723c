// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/signals.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/signalfd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <mutex>

#include "skerry/async/internal/ready_wait.h"
#include "skerry/async/internal/worker.h"
#include "skerry/async/race.h"
#include "skerry/base/check.h"
#include "skerry/base/clock.h"

namespace skerry {
namespace {

// For this long, the same signal from another sender is a copy of the first one: a launcher in this process group has
// received the signal too and forwards it.
constexpr std::chrono::seconds kForwardedSignalWindow{5};

// The process that sent the signal which next() last returned on this thread; 0 for the terminal.
thread_local std::uint32_t last_signal_sender = 0;

constinit std::array<std::atomic<int>, NSIG> pipe_of_signal{};
constinit std::atomic<pid_t> process_of_pipes{0};

// Several sets may have a signal, and end in any order. The newest one gets it.
struct SignalTakers {
  std::vector<int> pipes;
  struct sigaction earlier_action{};
};
constinit std::mutex signal_takers_mutex;

SignalTakers& takers_of(int signal) {
  static auto* const takers = new std::map<int, SignalTakers>();  // outlives a set in a global variable
  return (*takers)[signal];
}

void pass_signal_on(int signal, siginfo_t* info, void*) {
  const int error = errno;
  if (::getpid() == process_of_pipes) {
    signalfd_siginfo passed{};
    passed.ssi_signo = static_cast<std::uint32_t>(signal);
    passed.ssi_pid = static_cast<std::uint32_t>(info->si_pid);
    // A full pipe already holds more signals than anybody needs.
    [[maybe_unused]] const ssize_t written = ::write(pipe_of_signal[signal], &passed, sizeof passed);
  } else {
    // A forked child shares the pipe, and must not stop its parent.
    std::signal(signal, SIG_DFL);
    std::raise(signal);
  }
  errno = error;
}

Task<> until_readable(int fd) {
  internal::ScopedWatch watch(fd);
  co_await watch.readable();
}

}  // namespace

SignalSet::SignalSet(std::initializer_list<int> signals) {
  ::sigemptyset(&set_);
  for (const int signal : signals) ::sigaddset(&set_, signal);
  ::pthread_sigmask(SIG_BLOCK, &set_, nullptr);
  blocked_.reset(::signalfd(-1, &set_, SFD_NONBLOCK | SFD_CLOEXEC));
  std::array<int, 2> ends{};
  const bool is_open = blocked_ && ::pipe2(ends.data(), O_NONBLOCK | O_CLOEXEC) == 0;
  SKERRY_CHECK(is_open, "cannot create a file descriptor for signals; raise `ulimit -n`");
  pipe_reader_.reset(ends[0]);
  pipe_writer_.reset(ends[1]);
  const std::lock_guard lock(signal_takers_mutex);
  for (const int signal : signals) {
    struct sigaction earlier{};
    // That SIGHUP is ignored is how a process knows that it runs under nohup.
    if (::sigaction(signal, nullptr, &earlier) != 0 || (signal == SIGHUP && earlier.sa_handler == SIG_IGN)) continue;
    SignalTakers& takers = takers_of(signal);
    if (takers.pipes.empty()) takers.earlier_action = earlier;
    pipe_of_signal[signal] = takers.pipes.emplace_back(ends[1]);
    handled_.push_back(signal);
  }
  reclaim();
}

SignalSet::~SignalSet() {
  const std::lock_guard lock(signal_takers_mutex);
  for (const int signal : handled_) {
    SignalTakers& takers = takers_of(signal);
    std::erase(takers.pipes, pipe_writer_.get());
    if (takers.pipes.empty()) ::sigaction(signal, &takers.earlier_action, nullptr);
    pipe_of_signal[signal] = takers.pipes.empty() ? -1 : takers.pipes.back();
  }
  unblock();
}

void SignalSet::unblock() { ::pthread_sigmask(SIG_UNBLOCK, &set_, nullptr); }

void SignalSet::reclaim() {
  process_of_pipes = ::getpid();
  struct sigaction action{};
  action.sa_sigaction = pass_signal_on;
  action.sa_flags = SA_SIGINFO | SA_RESTART | SA_ONSTACK;
  for (const int signal : handled_) ::sigaction(signal, &action, nullptr);
}

Task<int> SignalSet::next() {
  reclaim();
  for (;;) {
    for (const int source : {blocked_.get(), pipe_reader_.get()}) {
      signalfd_siginfo info{};
      if (::read(source, &info, sizeof info) == sizeof info) {
        last_signal_sender = info.ssi_pid;
        co_return static_cast<int>(info.ssi_signo);
      }
      if (errno != EAGAIN && errno != EINTR) co_return system_error(errno, "signalfd");
    }
    co_await race(until_readable(blocked_.get()), until_readable(pipe_reader_.get()));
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
