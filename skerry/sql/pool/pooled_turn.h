// SPDX-License-Identifier: Apache-2.0
//
// PooledTurn is one attempt at a transaction or a single statement on a server. It remembers its first failure, which
// decides whether another attempt is safe, whatever the body has made of the error.
#pragma once

#include <optional>

#include "skerry/async/sync.h"
#include "skerry/base/defer.h"
#include "skerry/sql/backend/transaction_turn.h"
#include "skerry/sql/pool/pooled_session.h"
#include "skerry/telemetry/span.h"

namespace skerry::sql::internal {

/// Why an attempt that certainly committed nothing may succeed next time.
enum class RetryReason : std::uint8_t { kNone, kConflict, kStaleStatement, kReadOnlyServer, kLostConnection };

/// The error for a write that was sent but not answered.
Error unknown_outcome(Error cause);
/// Replaces an error that invites a retry, if a part of the work may have committed.
Error partly_committed(Error cause);

class PooledTurn : public TransactionTurn {
 public:
  /// The arguments must outlive the turn, and the optional members of `options` must be set.
  PooledTurn(Engine engine, const PooledSession& session, const DatabaseOptions& database,
             const TransactionOptions& options)
      : TransactionTurn(engine), database_(database), options_(options), pooled_(session) {}

  /// Each of these is a whole turn, in place of run_body(). `check` is null if the caller wants no rows.
  virtual Task<> run_single(const Call* call, RowCheck check, Answer* result) = 0;
  virtual Task<> run_without_transaction(TransactionBody body) = 0;
  virtual Task<> run_whole_batch(const std::vector<Statement>* statements, std::vector<StatementResult>* results) = 0;

  RetryReason retry_reason() const { return repeatable_ ? retry_reason_ : RetryReason::kNone; }
  /// Whether a commit has been sent, or a write that commits by itself.
  bool sent_commit() const { return sent_commit_; }

 protected:
  virtual Error record_failure(Error error) = 0;
  /// Fails if an earlier call has failed or was cancelled.
  Result<> check_intact();
  /// Passes on the rows that fetch(count) returns, until there are fewer than `count`.
  Task<> read_cursor(std::function<Task<Answer>(std::size_t)> fetch, RowSink consume);

  /// Runs `work` in a span and records its failure. The text has an `operation`, a `table` and a `summary`.
  template <class Text, class T>
  Task<T> observe(const Text* text, Task<T> work) {
    std::optional<telemetry::Span> span;
    // Background polling would otherwise start a trace for each statement.
    if (telemetry::current_span().valid()) {
      span.emplace(telemetry::current(), telemetry::SpanName::outliving(text->summary),
                   telemetry::SpanOptions{.kind = telemetry::SpanKind::kClient});
    }
    const Defer end_span([&] {
      if (span) describe(*span, text->operation, text->table);
    });
    interrupted_ = true;
    Result<T> result = co_await work.result();
    interrupted_ = false;
    if (!result) co_await record_failure(result.error());
    co_return co_await std::move(result);
  }

  const DatabaseOptions& database_;
  const TransactionOptions& options_;
  Mutex one_at_a_time_;
  std::optional<Error> failure_;
  RetryReason retry_reason_ = RetryReason::kNone;
  // Set by run_without_transaction().
  bool autocommits_ = false;
  bool sent_commit_ = false;
  bool repeatable_ = true;
  // Stays set if a call is cancelled, which leaves it unknown how much of the call ran.
  bool interrupted_ = false;

 private:
  void describe(telemetry::Span& span, const std::string& operation, const std::string& table) const;

  const PooledSession& pooled_;
};

}  // namespace skerry::sql::internal
