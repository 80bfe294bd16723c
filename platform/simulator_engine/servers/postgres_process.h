// SPDX-License-Identifier: Apache-2.0
//
// PostgresProcess is a connection to the private server, and the server's process behind it. Of all these processes,
// only one runs at a time: run() returns when it has answered or waits for another, and one that waits stays stopped
// until the next run(). So the server's own locks decide who waits, but never a race decides who goes first.
#pragma once

#include <functional>
#include <map>
#include <optional>

#include "platform/simulator_engine/servers/private_server.h"
#include "skerry/sql/postgres/wire.h"

namespace skerry::platform::simulator {

namespace pg = sql::internal::postgres;

/// A message of the protocol, in either direction.
std::string postgres_message(char type, std::string_view body);

class PostgresProcess {
 public:
  enum class Progress : std::uint8_t { kDone, kWaiting, kEnded };
  using Take = std::function<void(const pg::Reply&)>;

  static Result<std::unique_ptr<PostgresProcess>> open(const PrivateServer& server, bool is_read_only,
                                                       std::string_view user = "postgres");
  /// Waits until the process has released its locks.
  ~PostgresProcess();
  PostgresProcess(const PostgresProcess&) = delete;
  PostgresProcess& operator=(const PostgresProcess&) = delete;

  /// The messages must end with one to which the server answers that it is ready, or that it takes a COPY.
  void submit(std::string_view messages);
  /// SIGALRM has it look at its timeouts, and SIGINT cancels its statement. Call run() next.
  void signal(int number) const;
  Progress run(const Take& take);
  /// `monitor` gives another connection, which tells why this one sleeps. Without one, that takes a guess and seconds.
  void set_monitor(std::function<PostgresProcess&()> monitor) { monitor_ = std::move(monitor); }
  pid_t pid() const { return pid_; }

  /// For the simulator's own statements. One that would wait for a lock fails with ABORTED. The text has $1, $2 and so
  /// on. With a schema, it is prepared once, until forget_statements().
  Result<std::vector<sql::Row>> query(const std::string& sql, const std::vector<sql::Value>& arguments = {},
                                      const std::string& schema = {});
  void forget_statements() { names_.clear(); }

 private:
  explicit PostgresProcess(UniqueFd socket) : socket_(std::move(socket)) {}
  /// Returns whether anything has moved.
  bool transfer(std::chrono::microseconds patience);
  bool is_asleep() const;
  bool waits_for_others() const;

  UniqueFd socket_;
  std::function<PostgresProcess&()> monitor_;
  pid_t pid_ = 0;
  UniqueFd status_;
  std::string unsent_;
  pg::ReplyBuffer input_;
  /// Of the prepared statements, by schema and text.
  std::map<std::pair<std::string, std::string>, std::string> names_;
  int name_count_ = 0;
  std::string schema_;
  bool is_busy_ = false;
  bool is_stopped_ = false;
  bool has_ended_ = false;
};

}  // namespace skerry::platform::simulator
