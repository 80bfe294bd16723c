// SPDX-License-Identifier: Apache-2.0
//
// Reads what a service sends to PostgreSQL, and keeps what its session has prepared and set, so that another process of
// the server can take the session over. Pure.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/simulator_engine/servers/postgres_process.h"
#include "skerry/sql/postgres/statement_text.h"
#include "skerry/telemetry/span.h"

namespace skerry::platform::simulator {

/// On whose behalf a service sends.
struct Sender {
  telemetry::TraceId trace = {};
  /// See EventAudit::current_event.
  std::string event = {};
};

struct PostgresStatement {
  explicit PostgresStatement(std::string_view sql);

  pg::StatementText text;
  /// It may change rows of the table that `text` names; and of tables that its form does not show.
  bool writes;
  bool hides_tables;
  /// In lower case, each name in front of a parenthesis.
  std::vector<std::string> functions;
  /// It may take locks that keep a Parse waiting, or change what a prepared statement returns.
  bool changes_schema;
  /// Its effect lasts as long as the session; and that effect concerns other sessions.
  bool sets_session;
  bool concerns_others;
  /// A function or view in it whose answer differs from run to run, or empty.
  std::string_view inexact;
  bool is_outbox_watch;
};

/// It is scanned once, and then kept.
std::shared_ptr<const PostgresStatement> statement_of(std::string_view sql);

struct PostgresCall {
  std::shared_ptr<const PostgresStatement> statement;
  std::vector<sql::Value> arguments = {};

  std::string with_values() const;
};

/// Messages that the server answers together.
struct PostgresRequest {
  std::string messages = {};
  std::deque<PostgresCall> calls = {};
  /// The name in each Parse message, and whether the service has sent that.
  std::deque<std::pair<std::string, bool>> parses = {};
  Sender sender = {};
  /// It is the part of a request that comes before its commit.
  bool is_first_part = false;

  bool is_commit() const { return !calls.empty() && calls.front().statement->text.sql == "commit"; }
};

class PostgresSession {
 public:
  static constexpr std::size_t kMaxSettings = 10'000;

  /// With `is_replica`, a transaction keeps one snapshot, whatever it asks for.
  explicit PostgresSession(bool is_replica) : is_replica_(is_replica) {}

  /// Appends the requests that these bytes complete. A commit begins a request of its own.
  void read(std::string_view bytes, const Sender& sender, std::deque<PostgresRequest>& requests);
  /// Adds the Parse messages that the server's process lacks for the request, or for any request, and lists all.
  void complete(PostgresRequest& request, bool with_all = false);
  void note_parsed(const std::string& name);
  void note_done(const PostgresCall& call);
  /// Forgets what the server's process has, which has ended.
  void detach();

  /// Those that have set something in the session, in their order. More than kMaxSettings means that some are lost.
  const std::vector<PostgresCall>& settings() const { return settings_; }
  /// It listens, or holds a lock.
  bool concerns_others() const { return concerns_others_; }

 private:
  struct Prepared {
    std::string message;
    std::shared_ptr<const PostgresStatement> statement;
    bool is_valid = false;
    bool is_in_process = false;
  };
  void read_message(const pg::Reply& message, std::deque<PostgresRequest>& requests);
  void split_before(const PostgresStatement& next, std::deque<PostgresRequest>& requests);

  const bool is_replica_;
  pg::ReplyBuffer input_;
  PostgresRequest open_;
  std::map<std::string, Prepared, std::less<>> prepared_;
  std::vector<PostgresCall> settings_;
  bool concerns_others_ = false;
};

}  // namespace skerry::platform::simulator
