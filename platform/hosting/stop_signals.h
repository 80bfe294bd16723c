// SPDX-License-Identifier: Apache-2.0
//
// The signals that shut down `skerry dev` and the standalone servers gracefully.
#pragma once

#include <csignal>

#include "skerry/async/signals.h"

namespace skerry::platform {

/// SIGINT, SIGTERM and, unless nohup has set it to be ignored, SIGHUP. Call it before starting any thread.
inline SignalSet stop_signals() {
  struct sigaction hangup{};
  ::sigaction(SIGHUP, nullptr, &hangup);
  if (hangup.sa_handler == SIG_IGN) return SignalSet({SIGINT, SIGTERM});
  return SignalSet({SIGINT, SIGTERM, SIGHUP});
}

}  // namespace skerry::platform
