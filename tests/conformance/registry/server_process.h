// SPDX-License-Identifier: Apache-2.0
//
// Runs Skerry's registry or etcd as a child process, on free loopback ports and with a temporary data directory. A test
// can kill the server and restart it on the same ports, with or without its data.
//
//   ServerProcess server(ServerKind::kEtcd);
//   server.start();
//   server.kill();   // SIGKILL
//   server.start();  // same ports, same data
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/support/child_process.h"
#include "tests/support/ports.h"

namespace skerry::conformance {

enum class ServerKind : std::uint8_t {
  kSkerry,      ///< The server of this build.
  kEtcd,        ///< etcd as the distribution packages it.
  kNewestEtcd,  ///< The newest one, which `./dev conformance` builds.
};

/// PEM file paths. If set, the server uses TLS and requires client certificates signed by the CA.
struct ServerTls {
  std::string certificate = {};
  std::string key = {};
  std::string client_authority = {};
};

class ServerProcess {
 public:
  explicit ServerProcess(ServerKind kind, ServerTls tls = {});
  /// Kills the process and removes its data.
  ~ServerProcess();
  ServerProcess(const ServerProcess&) = delete;
  ServerProcess& operator=(const ServerProcess&) = delete;

  /// Returns the server kinds whose binary exists.
  static std::vector<ServerKind> available();

  /// Starts the process and waits until its port accepts connections. Fails the running test otherwise.
  void start();
  /// SIGKILL, and waits until the process is gone.
  void kill() { process_.kill(); }
  /// Removes the data. Precondition: not running.
  void wipe();
  bool is_running() const { return process_.is_running(); }

  /// "127.0.0.1:PORT".
  std::string endpoint() const;

 private:
  std::vector<std::string> command() const;

  const ServerKind kind_;
  const ServerTls tls_;
  std::string directory_;
  std::uint16_t client_port_ = 0;
  std::uint16_t peer_port_ = 0;
  ChildProcess process_;
};

/// The path of the server's program, which may not exist.
const char* program_of(ServerKind kind);

}  // namespace skerry::conformance
