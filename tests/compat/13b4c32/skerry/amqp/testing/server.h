// SPDX-License-Identifier: Apache-2.0
//
// RabbitMQ as a child process on loopback ports, for tests and benchmarks. It takes seconds to start, so share it. All
// calls block, and throw std::runtime_error if they fail.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "tests/support/child_process.h"
#include "tests/support/ports.h"

#include "skerry/disk/temporary_directory.h"

namespace skerry::amqp {

/// The user "app" has the password "s3cret" and the virtual hosts "/" and "small", which allows one connection.
class TestServer {
 public:
  TestServer();

  std::uint16_t port() const { return port_; }
  std::string url() const { return url_of({port_}); }
  static std::string url_of(const std::vector<std::uint16_t>& ports);
  /// Presents an expired certificate to clients that ask for the name "expired.test".
  std::uint16_t tls_port() const { return tls_port_; }
  /// The path of "ca.pem", or of "app.pem", the user's certificate and key.
  std::string file(std::string_view name) const { return directory_.path(std::string(name)); }

  conformance::ChildProcess& process() { return process_; }
  /// Kills the server and starts it on the same data.
  void restart();
  /// Runs rabbitmqctl.
  std::string control(std::vector<std::string> arguments) const;

 private:
  void write_configuration() const;

  disk::TemporaryDirectory directory_;
  const std::uint16_t port_ = conformance::free_port();
  const std::uint16_t tls_port_ = conformance::free_port();
  conformance::ChildOptions options_;
  conformance::ChildProcess epmd_;
  conformance::ChildProcess process_;
};

}  // namespace skerry::amqp
