// SPDX-License-Identifier: Apache-2.0
#include "platform/hosting/stop_signals.h"

#include <fcntl.h>

#include <cstdlib>
#include <utility>

#include "skerry/async/race.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {
namespace {

bool runs_under_nohup() {
  struct sigaction hangup{};
  ::sigaction(SIGHUP, nullptr, &hangup);
  return hangup.sa_handler == SIG_IGN;
}

}  // namespace

SignalSet stop_signals() {
  if (runs_under_nohup()) return SignalSet({SIGINT, SIGTERM});
  return SignalSet({SIGINT, SIGTERM, SIGHUP});
}

Task<> fail_on_signal(SignalSet* signals, std::string advice) {
  (void)co_await signals->next();
  co_await Error::aborted("stopped by a signal{}{}", advice.empty() ? "" : "; ", advice);
}

ServerSignals::ServerSignals() : had_terminal_(UniqueFd(::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC))) {}

Task<> ServerSignals::watch(std::function<void(int)> stop) {
  const auto stop_once = [&](int signal) {
    if (std::exchange(is_stopping_, true)) std::_Exit(128 + signal);
    stop(signal);
  };
  co_await race(stop_by_signal(stops_, stop_once), watch_hangups(stop_once));
}

Task<> ServerSignals::watch_hangups(std::function<void(int)> stop) {
  for (;;) {
    (void)co_await hangups_.next();
    if (is_stopping_ || runs_under_nohup()) continue;
    if (had_terminal_) {
      stop(SIGHUP);
    } else {
      print_to(stderr,
               "skerry: ignoring SIGHUP; changed files are reloaded without it, and SIGTERM stops the server\n");
    }
  }
}

}  // namespace skerry::platform
