// SPDX-License-Identifier: Apache-2.0
//
// A redis-server for one test, on a free loopback port and without persistence. All calls block the thread.
#pragma once

#include <fmt/core.h>

#include <fstream>
#include <string>
#include <vector>

#include "tests/support/child_process.h"
#include "tests/support/ports.h"

#include "skerry/disk/temporary_directory.h"

namespace skerry::redis {

class TestServer {
 public:
  /// Starts the server. `configuration` holds lines of redis.conf; a "sentinel monitor" line makes it a sentinel.
  explicit TestServer(const std::string& configuration = "") {
    std::vector<std::string> command{"redis-server", directory_.path("redis.conf")};
    std::ofstream(command[1]) << fmt::format("bind 127.0.0.1\nport {}\nsave \"\"\nrepl-diskless-sync-delay 0\n{}\n",
                                             port_, configuration);
    if (configuration.contains("sentinel monitor")) command.emplace_back("--sentinel");
    process_.start(std::move(command), directory_.path("log"), {.directory = directory_.path()});
    wait_for_port();
  }

  std::uint16_t port() const { return port_; }
  std::string address() const { return fmt::format("127.0.0.1:{}", port_); }
  std::string url() const { return "redis://" + address(); }
  conformance::ChildProcess& process() { return process_; }

  /// Kills the server if it is running, and starts it on the same port.
  void restart() {
    process_.restart();
    wait_for_port();
  }

  /// Runs redis-cli against the server and returns its output.
  std::string cli(std::vector<std::string> arguments) const {
    arguments.insert(arguments.begin(), {"redis-cli", "-h", "127.0.0.1", "-p", std::to_string(port_)});
    return conformance::run_command(std::move(arguments)).output;
  }

 private:
  void wait_for_port() {
    process_.wait_until([this] { return conformance::accepts_connections(port_); });
  }

  const disk::TemporaryDirectory directory_;
  const std::uint16_t port_ = conformance::free_port();
  conformance::ChildProcess process_;
};

}  // namespace skerry::redis
