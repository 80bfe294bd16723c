// SPDX-License-Identifier: Apache-2.0
//
// The signals that shut down `skerry dev` and the standalone servers gracefully.
#pragma once

#include <csignal>
#include <functional>
#include <string>

#include "skerry/async/signals.h"

namespace skerry::platform {

/// For a command that ends by itself: SIGINT, SIGTERM and, unless nohup has set it to be ignored, SIGHUP. Call it
/// before starting any thread.
SignalSet stop_signals();

/// ABORTED at the next signal, with the advice if there is any. Race it against the command's work.
Task<> fail_on_signal(SignalSet* signals, std::string advice = {});

/// The signals that stop a server. Without a terminal, SIGHUP is a request to reload, and is ignored.
/// Create it before starting any thread.
class ServerSignals {
 public:
  ServerSignals();

  /// Like stop_by_signal().
  Task<> watch(std::function<void(int)> stop);

 private:
  Task<> watch_hangups(std::function<void(int)> stop);

  SignalSet stops_{SIGINT, SIGTERM};
  SignalSet hangups_{SIGHUP};
  const bool had_terminal_;
  bool is_stopping_ = false;
};

}  // namespace skerry::platform
