// SPDX-License-Identifier: Apache-2.0
//
// PooledBackend is the base of the engines that have a server. It runs each call on a pooled session, and retries it
// where that is safe.
#pragma once

#include <atomic>

#include "skerry/sql/backend/backend.h"
#include "skerry/sql/pool/pooled_turn.h"
#include "skerry/sql/pool/session_pool.h"

namespace skerry::sql::internal {

class PooledBackend : public Backend {
 public:
  explicit PooledBackend(std::shared_ptr<Connector> connector);
  ~PooledBackend() override;

  Task<std::vector<Row>> fetch(Call call, RowCheck check) override;
  Task<Answer> write(Call call) override;
  Task<> stream(Call call, RowSink consume) override;
  Task<std::vector<StatementResult>> batch(TransactionOptions options, std::vector<Statement> statements) override;
  Task<> transaction(TransactionOptions options, TransactionBody body) override;
  Task<> without_transaction(std::chrono::milliseconds statement_timeout, TransactionBody body) override;
  DatabaseStats stats() const override;
  Task<std::function<void()>> prepare_options(DatabaseOptions options) override;

 protected:
  virtual std::unique_ptr<PooledTurn> start_turn(PooledSession& session, const DatabaseOptions& database,
                                                 const TransactionOptions& options) = 0;
  void count_retry();

  const std::shared_ptr<SessionPool> pool_;

 private:
  Task<Answer> run_single(Call call, RowCheck check);
  Task<> run_attempts(TransactionOptions options, std::move_only_function<Task<>(PooledTurn&)> attempt);

  Semaphore streams_;
  std::atomic<std::uint64_t> commits_{0};
  std::atomic<std::uint64_t> retries_{0};
  telemetry::Counter retries_metric_;
};

}  // namespace skerry::sql::internal
