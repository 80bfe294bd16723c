// SPDX-License-Identifier: Apache-2.0
//
// Runs a `skerry` server as a child process on an ephemeral port, for tests that kill it.
//
//   ServerProcess server("etcd", directory.path());
//   ... server.endpoint() ...
//   server.kill();
#pragma once

#include <string>

#include "tests/support/child_process.h"

#include "skerry/disk/temporary_directory.h"

namespace skerry::conformance {

class ServerProcess {
 public:
  /// Starts `skerry SERVER` ("etcd", "kafka") on the data directory and waits for its ready line. Throws
  /// std::runtime_error with the server's output if it exits first. The destructor kills it.
  ServerProcess(const std::string& server, const std::string& data_directory);

  /// "127.0.0.1:PORT".
  const std::string& endpoint() const { return endpoint_; }

  /// Sends SIGKILL without waiting. Thread-safe and idempotent.
  void kill();
  /// Sends SIGTERM and waits. Returns the exit status, or -1 if killed by a signal.
  int stop();

 private:
  const disk::TemporaryDirectory logs_;
  ChildProcess process_;
  std::string endpoint_;
};

}  // namespace skerry::conformance
