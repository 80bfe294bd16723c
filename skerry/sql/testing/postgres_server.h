// SPDX-License-Identifier: Apache-2.0
//
// A PostgreSQL server for tests, on a free loopback port and in a temporary directory. It dies with the test. All calls
// block the thread and throw std::runtime_error if they fail.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "tests/support/child_process.h"

#include "skerry/disk/temporary_directory.h"

namespace skerry::sql {

class PostgresServer {
 public:
  /// Starts a server with these additional lines in postgresql.conf: a streaming standby of `primary`, or an empty one.
  explicit PostgresServer(const std::string& settings = {}, const PostgresServer* primary = nullptr);
  ~PostgresServer();

  /// One server for all tests of the process.
  static PostgresServer& shared();
  /// The random password of the user "postgres" on all servers of this process.
  static const std::string& password();
  /// Returns a URL with the user and password, for `hosts` in the form of address().
  static std::string url_at(const std::string& hosts, const std::string& database = "postgres");
  /// Runs psql and returns its unaligned output.
  static std::string psql(const std::string& url, const std::string& sql);
  /// Runs pg_dump --schema-only and returns its output.
  static std::string dump(const std::string& url, const std::string& excluded_tables);

  std::uint16_t port() const { return port_; }
  /// "127.0.0.1:PORT"
  std::string address() const;
  std::string url() const { return url_at(address()); }
  /// Creates an empty database and returns its URL.
  std::string create_database();
  /// Replaces a file in the data directory, with the permissions that a private key needs. Returns its path.
  std::string write_file(const std::string& name, const std::string& text) const;

  void kill() { process_.kill(); }
  /// Kills the server if it is running, starts it and waits until it accepts connections.
  void start();
  conformance::ChildProcess& process() { return process_; }

 private:
  const disk::TemporaryDirectory directory_;
  const std::uint16_t port_;
  conformance::ChildProcess process_;
  std::atomic<int> databases_{0};
};

}  // namespace skerry::sql
