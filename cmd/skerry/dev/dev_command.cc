// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/dev/dev_command.h"

#include <csignal>
#include <cstring>

#include "cmd/skerry/dev/dev_session.h"
#include "cmd/skerry/dev/dev_settings.h"
#include "cmd/skerry/stop_signals.h"

#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/signals.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int run_dev(const DevOptions& options) {
  SignalSet signals = stop_signals();
  // If the parent left SIGCHLD ignored, the kernel would discard the exit status of every service.
  std::signal(SIGCHLD, SIG_DFL);
  std::signal(SIGPIPE, SIG_IGN);
  auto terminal = std::make_shared<Terminal>();
  Result<DevSettings> settings = read_dev_settings(options, this_environment());
  if (!settings) {
    print_to(stderr, "skerry dev: {}\n", settings.error().message());
    return 2;
  }
  Runtime runtime({.stall_threshold = kStallThreshold});
  Result<> outcome = runtime.run([&]() -> Task<> {
    DevSession session(*std::move(settings), terminal);
    const auto stop = [&](int signal) {
      terminal->say(fmt::format("stopping ({}); press Ctrl-C to exit immediately", ::sigdescr_np(signal)));
      session.request_stop();
    };
    co_await race(stop_by_signal(signals, stop), session.run());
  });
  if (outcome) {
    terminal->say("stopped");
    return 0;
  }
  terminal.reset();  // flushes queued output
  print_to(stderr, "skerry dev: {}\n", outcome.error().message());
  return 1;
}

}  // namespace skerry::cmd
