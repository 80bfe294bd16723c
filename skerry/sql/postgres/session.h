// SPDX-License-Identifier: Apache-2.0
//
// Session is one PostgreSQL connection. libpq logs in, and from then on the session speaks the protocol itself. add()
// queues statements, and exchange() sends them in one write and reads their results. A statement is prepared in the
// round trip of its first execution; later ones get their numbers in binary, and no description of the columns.
//
// A prepared statement keeps the types of its parameters when another session alters a column, and the server converts
// to the new type without a word: "01234" arrives in a text column as 1234. So it serves only arguments that pass
// through those types unchanged. For others, the server parses the text again.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>
#include <vector>

#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/pool/pooled_session.h"
#include "skerry/sql/postgres/argument_types.h"
#include "skerry/sql/postgres/hosts.h"
#include "skerry/sql/postgres/statement_text.h"
#include "skerry/sql/postgres/transport.h"
#include "skerry/sql/postgres/wire.h"

namespace skerry::sql::internal::postgres {

/// When a session has seen more distinct statements than this, it drops them all and starts again.
inline constexpr std::size_t kMaxPreparedStatements = 512;

struct CachedStatement {
  StatementText text;
  /// Empty unless the statement is prepared on the server.
  std::string name;
  /// The turn that prepared it.
  std::uint64_t prepared_in = 0;
  /// The types that the server inferred for its parameters then.
  std::vector<unsigned> parameter_types = {};
  /// The server refuses to run the prepared statement if its columns have changed.
  std::optional<ResultShape> shape = std::nullopt;
  bool has_warned = false;
  /// The statement again for each signature of arguments (argument_types.h). Only these have a plan.
  std::unordered_map<std::string, CachedStatement*> variants = {};
  TypePlan plan = {};
};

/// Fails if the arguments do not fit the statement or the protocol.
Result<> check_arguments(const StatementText& text, std::span<const Value> arguments);

class Session final : public PooledSession {
 public:
  using Report = std::function<void(const std::optional<Error>& failure)>;

  /// Connects and logs in. The caller sets the deadline.
  static Task<std::unique_ptr<Session>> open(Host host, DatabaseOptions options);
  ~Session() override;

  Result<> attach() override;
  Task<> ping(Timeout timeout) override { return exchange(timeout); }
  Task<> recover(Timeout timeout) override;
  bool in_transaction() const override { return busy_ || !is_idle_; }
  std::string_view database() const override;
  std::string_view system_name() const override { return "postgresql"; }

  /// The reference is valid until reset_statements().
  CachedStatement& statement(std::string_view sql);
  /// Queues a statement, whose rows and changes will be added to `result`. A taker gets the rows instead. The arguments
  /// must outlive the exchange.
  void add(CachedStatement& statement, std::span<const Value> arguments = {}, StatementResult* result = nullptr,
           RowTaker* taker = nullptr);
  /// Whether learn_types() must come before add().
  static bool needs_types(const CachedStatement& statement, std::span<const Value> arguments);
  /// Runs what is queued, which may define the statement's tables, and then asks the server about its parameters.
  Task<> learn_types(CachedStatement* statement, std::span<const Value> arguments, Timeout timeout);
  /// Parses a statement without running it; see DescribeTypes. Precondition: nothing is queued.
  Task<TypeList> describe(const StatementText* text, TypeList declared, Timeout timeout,
                          std::optional<ResultShape>* shape = nullptr);
  void add(std::string_view sql, std::span<const Value> arguments = {}) { add(statement(sql), arguments); }
  /// Behind a pooler, queues the settings that a direct connection makes once. They last for one transaction.
  void add_local_settings();
  /// Runs the queued statements up to the first that fails. With an empty queue, it is a ping.
  Task<> exchange(Timeout timeout);
  /// Sends the queued statements, of which there is at least one, together but as transactions of their own. Reports
  /// each when it has ended, with its error if any. The timeout applies to each. Their arguments must have been
  /// checked.
  /// `on_excess` is called when a result exceeds max_rows, after which its rows are dropped.
  Task<> exchange_apart(Timeout timeout, Report report, std::function<void()> on_excess);
  /// Asks the server to end the running statement. The request may hit a later one, so the session is not used again.
  /// If the first request fails, that is logged; the caller repeats it while the statement runs.
  Task<> cancel_statement();

  /// Runs a script, or a COPY if `read` or `consume` is set, and returns the number of changed or copied rows. The
  /// timeout applies to each wait for the server.
  Task<std::int64_t> run_simple(std::string sql, Timeout timeout, CopySource read = {}, CopySink consume = {});

  /// Waits for input and adds it to the buffer.
  Task<> receive();
  /// Without this, notifications are dropped.
  void keep_notifications() { keeps_notifications_ = true; }
  std::optional<Notification> take_notification();
  /// Discards the results of a cancelled call.
  Task<> drain();

  void start_turn() { ++turn_; }
  /// Whether a statement that an earlier turn prepared may have failed because the schema has changed since.
  bool has_stale_statements() const { return stale_; }
  /// Makes needs_reset() true.
  void invalidate_statements() { invalidated_ = true; }
  bool needs_reset() const {
    return stale_ || invalidated_ || statements_.size() + variants_.size() > kMaxPreparedStatements;
  }
  Task<> reset_statements(Timeout timeout);

  /// False behind a pooler that may lend the server's session to other clients between transactions.
  bool keeps_state() const { return keeps_state_; }

 private:
  struct Request {
    CachedStatement* statement;
    std::span<const Value> arguments;
    StatementResult* result;
    RowTaker* taker;
    std::size_t rows = 0;
    // Until the server has confirmed it.
    bool prepares = false;
    bool uses_name = false;
    bool is_binary = false;
    bool only_describes = false;
    // What `arguments` refers to, if they had types.
    std::vector<Value> converted = {};
  };
  struct TextHash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  Session(Host host, std::size_t max_rows);
  Task<> log_in();
  Task<> configure(DatabaseOptions options);
  Result<> start_request();
  Result<> send_queue();
  void encode(Request& request);
  Result<> write_some();
  Result<bool> read_some();
  Task<> flush();
  Error explain(Error error, Timeout timeout) const;
  bool awaits_sync() const { return open_syncs_ > later_syncs_; }
  Task<> read_replies();
  Result<> take_replies();
  Result<> take_reply(Request& request, const Reply& reply);
  Result<> take_shape(const Request& request, std::string_view body);
  Result<> take_row(Request& request, std::string_view body);
  void end_request(Request& request);
  void warn_of_local_timestamps(const ResultShape& shape);
  Result<> take_other(const Reply& reply);
  Task<Reply> next_reply(Timeout timeout);
  Task<> send_copy_data(CopySource read, Timeout timeout);
  Error lose();
  Error malformed(const Reply& reply);

  const std::size_t max_rows_;
  pg_conn* handle_ = nullptr;
  std::unique_ptr<Transport> transport_;
  // Empty unless a request has been sent only in part.
  std::string output_;
  std::size_t sent_bytes_ = 0;
  ReplyBuffer input_;
  bool keeps_state_ = false;
  bool is_strict_ = false;
  Statement settings_;
  std::unordered_map<std::string, CachedStatement, TextHash, std::equal_to<>> statements_;
  std::deque<CachedStatement> variants_;
  std::uint64_t names_ = 0;
  std::uint64_t turn_ = 0;
  std::vector<Request> queue_;
  // The request to which the next reply belongs.
  std::size_t answered_ = 0;
  // The Sync messages that the server has yet to answer, and how many of them follow the one that is awaited now. Each
  // of those ends a statement of its own.
  std::size_t open_syncs_ = 0;
  std::size_t later_syncs_ = 0;
  std::function<void()> on_excess_;
  // What a taker sees.
  std::optional<Row> passing_row_;
  // The statement that the server holds without a name. Valid while the queue is being sent.
  const CachedStatement* unnamed_ = nullptr;
  std::optional<ResultShape> unnamed_shape_;
  // The first error that the server reported for the current request.
  std::optional<Error> error_;
  std::deque<Notification> notifications_;
  bool keeps_notifications_ = false;
  bool is_idle_ = true;
  bool is_copying_ = false;
  bool has_cancelled_ = false;
  // The last read may have left input behind, for which the reactor will report no new edge.
  bool partly_read_ = false;
  bool stale_ = false;
  bool invalidated_ = false;
  // No time zone was chosen, the server's is not UTC, and no warning has said so.
  bool has_local_zone_ = false;
};

}  // namespace skerry::sql::internal::postgres
