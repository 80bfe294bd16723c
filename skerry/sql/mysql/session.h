// SPDX-License-Identifier: Apache-2.0
//
// Session is one MySQL connection. The add functions queue commands, and exchange() sends them in one write and reads
// their replies. Unlike PostgreSQL, the server runs the commands that follow a failed one.
//
// Transactions run with autocommit off instead of BEGIN. So when the server ends one by itself, after a deadlock or
// DDL, the statements that follow still commit nothing.
#pragma once

#include "skerry/base/internal/lru_map.h"
#include "skerry/net/tls.h"
#include "skerry/sql/mysql/reply.h"
#include "skerry/sql/pool/pooled_session.h"

namespace skerry::sql::internal::mysql {

/// The server limits the prepared statements of all its connections together, by default to 108 for each.
inline constexpr std::size_t kMaxPreparedStatements = 100;

struct SessionMode {
  bool autocommits = true;
  bool read_only = false;
  /// Any level will do if it is not set.
  std::optional<Isolation> isolation;
  /// False if the session can hold locks between its statements.
  bool may_idle = true;
};

class Session final : public PooledSession {
 public:
  /// Connects and logs in. The caller sets the deadline. `tls` is null if it is disabled.
  static Task<std::unique_ptr<Session>> open(Host host, DatabaseOptions options, std::shared_ptr<net::TlsClient> tls);
  /// Selects the host's database, if it has one.
  Task<> use_database(bool may_create);
  ~Session() override;

  Result<> attach() override;
  Task<> ping(Timeout timeout) override;
  Task<> recover(Timeout timeout) override;
  bool in_transaction() const override { return in_transaction_; }
  std::string_view database() const override { return host_.keywords.at("dbname"); }
  std::string_view system_name() const override { return is_mariadb_ ? "mariadb" : "mysql"; }
  /// Fails if the server is read-only. From then on, start() looks again now and then, because a demoted server keeps
  /// its connections and answers reads with old data.
  Result<> require_writable_server();
  StoredTimes& stored_times() { return stored_times_; }
  bool is_demoted() const { return seen_writable_at_ && is_read_only_server_; }

  /// Looks the statement up in the cache.
  StatementPtr statement(std::string_view sql);
  /// A statement outside the cache, which opens a cursor and lasts until close() or the end of the transaction.
  StatementPtr cursor(std::string_view sql);
  void close(const StatementPtr& statement);
  /// MySQL 8 keeps the types of the parameters when a column is altered, and converts without a word: "01234" arrives
  /// in a text column as 1234. So a statement of an earlier turn serves only arguments that those types leave
  /// unchanged. The server also keeps the type of an earlier argument: after a number, "abc" arrives as 0.
  bool is_prepared_for(const KnownStatement& statement, std::span<const Value> arguments) const;
  /// Precondition: nothing is queued.
  Task<> prepare(StatementPtr statement, std::span<const Value> arguments, Timeout timeout);
  /// See TransactionTurn::prepare. Precondition: nothing is queued.
  Task<StatementShape> describe(std::string sql, std::span<const Value> arguments, Timeout timeout);
  /// Precondition: the statement is prepared if it needs to be. A failure drops what was queued.
  Result<> add(const StatementPtr& statement, std::span<const Value> arguments);
  /// Queues a statement without parameters, whose rows are discarded.
  void add_text(std::string_view sql);
  void add_fetch(const StatementPtr& cursor, std::size_t rows);
  /// Whether a statement with these arguments may join those in the queue.
  bool has_room_for(std::span<const Value> arguments) const;
  bool has_queue() const { return !queue_.empty(); }
  /// Returns the first error of the server.
  Task<> exchange(Timeout timeout);
  /// Those of the last exchange.
  std::span<Reply> replies() { return replies_; }
  /// Whether the server only warns of a value that it has cut, or of an argument that it cannot convert, so that
  /// `token = ?` is true for 0 and nearly any token.
  bool only_warns(const StatementText& text) const {
    return text.kind == StatementKind::kRead || text.operation == "SET" || (is_mariadb_ && text.operation == "DELETE");
  }
  /// Fails if the last statement has left such a warning.
  Task<> check_warnings(const StatementText* text, Timeout timeout);
  /// For a statement in a batch, whose warnings the next one would replace: queues the query for them.
  void add_warnings_query();
  /// Appends the results of the last exchange, and checks the warnings that were queried.
  Result<> take_results(std::vector<StatementResult>& results);
  /// Prepares and runs a statement of the engine's own.
  Task<std::vector<Row>> query(std::string_view sql, std::vector<Value> arguments, Timeout timeout);
  /// Runs one without parameters, after those in the queue.
  Task<std::vector<Row>> query_text(std::string sql, Timeout timeout);

  /// Begins a turn, in a transaction unless the mode commits by itself. Only a change of the mode takes a round trip.
  Task<> start(SessionMode mode, Timeout timeout);
  Task<> lock(std::string name, Timeout timeout, std::chrono::seconds max_wait = std::chrono::days(365));
  /// Runs "commit" or "rollback", and releases the locks and cursors.
  Task<> end_transaction(std::string_view verb, Timeout timeout);

 private:
  Session(Host host, DatabaseOptions options, std::shared_ptr<net::TlsClient> tls);
  Task<> log_in();
  Task<> configure();
  Task<> select_database(bool may_create);
  Task<> send_preparation(StatementPtr statement, Timeout timeout);
  bool needs_targets(const KnownStatement& statement, std::span<const Value> arguments) const;
  Task<> find_targets(StatementPtr statement, Timeout timeout);
  Task<std::vector<std::string>> parameter_types(std::string procedure, Timeout timeout);
  Result<> add_execution(const StatementPtr& statement, std::span<const Value> arguments);
  void make_room_for(const StatementText& next);
  void add_command(Command command, std::string_view body, StatementPtr statement);
  Task<> flush();
  Task<> receive();
  Task<std::string_view> next_packet();
  Task<> read_replies();
  Task<> kill();
  Error lose(Error cause);

  const DatabaseOptions options_;
  const std::shared_ptr<net::TlsClient> tls_;
  std::unique_ptr<net::Stream> stream_;
  int socket_ = -1;
  PacketBuffer input_;
  std::string output_, payload_;
  // Commands without a reply, which go out with the next exchange.
  std::string closings_;
  std::vector<Reply> queue_, replies_;
  LruMap<std::string, StatementPtr> statements_;
  std::vector<StatementPtr> cursors_;
  // Stands for the commands that have no statement.
  const StatementPtr unnamed_ = std::make_shared<KnownStatement>();
  StoredTimes stored_times_;
  std::optional<SessionMode> mode_;
  std::optional<std::chrono::steady_clock::time_point> seen_writable_at_;
  std::uint64_t turn_ = 0;
  // Zero until the login is complete.
  std::int64_t id_ = 0;
  std::string server_;
  std::size_t max_payload_bytes_ = kMaxPacketBytes;
  bool is_mariadb_ = false;
  bool is_read_only_server_ = false;
  bool in_transaction_ = false;
  bool holds_locks_ = false;
};

}  // namespace skerry::sql::internal::mysql
