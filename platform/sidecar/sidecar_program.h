// SPDX-License-Identifier: Apache-2.0
//
// SidecarProgram is the program behind a sidecar: it starts it, copies its output, checks its health, forwards requests
// to it and stops it.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>

#include "platform/child/process.h"
#include "platform/project/sidecar_settings.h"
#include "platform/sidecar/relay.h"
#include "skerry/async/live.h"
#include "skerry/async/sync.h"
#include "skerry/base/unique_fd.h"

namespace skerry::platform {

/// handle() is thread-safe after start(). Everything else belongs to one worker.
class SidecarProgram {
 public:
  /// `settings` and `telemetry` must outlive this object. `healthy` is a condition of the sidecar's readiness.
  SidecarProgram(const SidecarSettings& settings, telemetry::Telemetry& telemetry, Live<bool> healthy);

  /// Starts the program with PORT, HOST and `environment`, and waits until it is healthy. Fails if it exits first or
  /// takes longer than the start timeout.
  Task<> start(Environment environment);
  const net::HostPort& address() const { return address_; }
  /// Checks its health until it exits. Fails once it has been unhealthy for too long.
  Task<> watch();
  /// Sends SIGTERM to its process group, and SIGKILL after the stop timeout. Call it even if start() has failed.
  Task<> stop();
  /// The program's exit code, with 128 added to a signal. Nullopt if it was never started, or died of the SIGTERM that
  /// stop() sent.
  std::optional<int> exit_code() const;

  Task<http::Response> handle(http::Request request);

 private:
  Task<> check_listener();
  Task<> accompany();
  Task<> copy_output();
  Task<> probe();
  Task<> probe_until_healthy(std::string* last_failure);
  Task<> probe_forever();
  void set_problem(std::string problem);
  Task<http::Response> forward(http::Request request);
  Task<http::Response> explain(Error error);

  const SidecarSettings& settings_;
  const Live<bool> healthy_;
  /// Why the program cannot take requests; empty if it can.
  const Live<std::string> problem_{std::string()};
  Relay relay_;
  Semaphore slots_;
  std::atomic<bool> has_logged_auth_headers_{false};
  net::HostPort address_;
  UniqueFd port_claim_;
  std::unique_ptr<Process> process_;
  std::optional<ProcessExit> exit_;
  std::chrono::steady_clock::time_point progressing_until_;
  bool is_stopping_ = false;
  Event exited_;
  /// The whole process group has ended, and its output is copied.
  Event ended_;
};

}  // namespace skerry::platform
