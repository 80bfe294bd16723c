// SPDX-License-Identifier: Apache-2.0
//
// ServerProcess provides what every standalone server needs: telemetry, an admin listener, and shutdown on signals.
//
//   return run_server({.name = "etcd", .admin = "127.0.0.1:0"}, [&](ServerProcess& process) -> Task<> {
//     auto server = co_await Server::open();
//     process.announce("etcd on " + server->url());
//     co_await process.stop_requested();
//     co_await server->stop(10s);
//   });
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/net/address.h"
#include "skerry/process/admin_routes.h"
#include "skerry/process/options.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform {

/// How long shutdown waits for in-flight requests.
inline constexpr std::chrono::seconds kServerGrace{10};

struct ServerProcessOptions {
  /// Used in messages, and as the service name in logs and metrics.
  std::string name;
  std::string admin;
  /// The values of --drain-delay and --log-format; run_server checks them.
  std::string drain_delay = "0";
  std::string log_format = "json";
  /// Replaces `name` in logs and traces.
  std::optional<std::string> telemetry_name = {};
  std::optional<telemetry::SamplingRule> sampling_rule = {};
  /// Adds the server's own routes to the admin listener.
  std::function<void(http::Routes&)> add_admin_routes = {};
  /// Whether the server starts an exporter of its own. Otherwise its logs are exported if OTEL_LOGS_EXPORTER says so.
  bool has_exporter = false;
};

class ServerProcess {
 public:
  ServerProcess(ServerProcessOptions options, std::chrono::milliseconds drain_delay, LogFormat log_format);
  ServerProcess(const ServerProcess&) = delete;
  ServerProcess& operator=(const ServerProcess&) = delete;

  telemetry::Telemetry& telemetry() { return telemetry_; }
  Readiness& readiness() { return readiness_; }
  const std::string& admin_address() const { return admin_address_; }
  /// Prints the "ready" line to standard output and sets the readiness condition "started".
  void announce(const std::string& what);
  /// Waits for the signal, which makes /ready fail, and then for the drain delay.
  Task<> stop_requested();

 private:
  friend int run_server(ServerProcessOptions options, std::function<Task<>(ServerProcess&)> serve);
  Task<> run(std::function<Task<>(ServerProcess&)> serve);

  const ServerProcessOptions options_;
  const std::chrono::milliseconds drain_delay_;
  telemetry::Telemetry telemetry_;
  Readiness readiness_;
  Live<bool> started_;
  http::Routes admin_routes_;
  std::string admin_address_;
  Event stop_;
};

/// Runs `serve` until it returns, which it should do soon after stop_requested(). Returns the exit code.
int run_server(ServerProcessOptions options, std::function<Task<>(ServerProcess&)> serve);

/// Resolves "host:port" and returns the first address.
Task<net::Address> address_of(std::string text);

}  // namespace skerry::platform
