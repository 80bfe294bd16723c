// SPDX-License-Identifier: Apache-2.0
//
// `skerry etcd`, `kafka`, `collector`, `dashboard` and `gateway` each run one standalone server until SIGINT or
// SIGTERM. Each returns the exit code: 0 after a graceful shutdown, 1 on failure, 2 for an invalid option.
#pragma once

#include <filesystem>
#include <string>
#include <utility>

#include "platform/hosting/server_process.h"
#include "skerry/process/tls_files.h"

namespace skerry::platform {

/// Options common to all servers.
struct ServerCommand {
  std::filesystem::path data;
  /// "host:port"; port 0 picks a free port.
  std::string listen;
  /// For /metrics, /health, /ready and /debug.
  std::string admin = "127.0.0.1:0";
  TlsFiles tls;
  /// See skerry/process/internal/option_parsing.h.
  std::string drain_delay = "0";
  std::string log_format = "json";
};

inline ServerProcessOptions server_process_options(std::string name, const ServerCommand& command) {
  return {.name = std::move(name),
          .admin = command.admin,
          .drain_delay = command.drain_delay,
          .log_format = command.log_format};
}

}  // namespace skerry::platform
