// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/pool/pooled_backend.h"

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/backoff.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::sql::internal {
namespace {

constexpr BackoffPolicy kRetryBackoff{
    .first = std::chrono::milliseconds(2), .max = std::chrono::milliseconds(500), .jitter = 1};
// Low, because the transaction itself may be what ends the connection.
constexpr int kMaxReconnects = 2;
// Each stream takes a share of these, so that their limit follows the size of a reconfigured pool.
constexpr std::size_t kStreamPermits = 1U << 30U;

void apply_defaults(TransactionOptions& options, const Connector& connector) {
  const PostgresOptions& defaults = connector.options().postgres;
  if (!options.statement_timeout) options.statement_timeout = defaults.statement_timeout;
  if (!options.isolation) options.isolation = options.lock.empty() ? defaults.isolation : Isolation::kReadCommitted;
  if (connector.role() == Role::kReplica) {
    options.read_only = true;
    options.isolation = std::min(*options.isolation, Isolation::kRepeatableRead);  // the most that a standby offers
  }
}

}  // namespace

PooledBackend::PooledBackend(std::shared_ptr<Connector> connector)
    : pool_(std::make_shared<SessionPool>(std::move(connector))),
      streams_(kStreamPermits),
      retries_metric_(telemetry::current().metrics().counter("skerry_sql_retries_total",
                                                             "Retried SQL transactions and statements",
                                                             {{"role", pool_->connector()->role_name()}})) {}

PooledBackend::~PooledBackend() { pool_->close(); }

void PooledBackend::count_retry() {
  retries_.fetch_add(1, std::memory_order_relaxed);
  retries_metric_.increment();
}

Task<> PooledBackend::run_attempts(TransactionOptions options, std::move_only_function<Task<>(PooledTurn&)> attempt) {
  Backoff backoff(kRetryBackoff);
  std::optional<SessionPool::Lease> lease;
  for (int attempts = 1, reconnects = 0;; ++attempts) {
    if (!lease) lease.emplace(co_await pool_->acquire());
    apply_defaults(options, lease->connector());
    const std::unique_ptr<PooledTurn> turn = start_turn(**lease, lease->connector().options(), options);
    const Result<> done = co_await attempt(*turn).result();
    if (done) {
      if (turn->sent_commit()) commits_.fetch_add(1, std::memory_order_relaxed);
      co_return;
    }
    const RetryReason reason = turn->retry_reason();
    if (reason == RetryReason::kReadOnlyServer) pool_->replace_sessions();
    if (reason == RetryReason::kReadOnlyServer || reason == RetryReason::kLostConnection) ++reconnects;
    if (reason == RetryReason::kNone || attempts >= options.attempts || reconnects > kMaxReconnects)
      co_await done.error();
    count_retry();
    // This session will prepare its statements again, whereas the next one may be stale too.
    if (reason == RetryReason::kStaleStatement && (**lease).reusable()) continue;
    lease.reset();
    co_await sleep(backoff.next());
  }
}

Task<std::vector<Row>> PooledBackend::fetch(Call call, RowCheck check) {
  Answer answer = co_await run_single(std::move(call), check);
  co_return std::move(answer.rows);
}

Task<Answer> PooledBackend::write(Call call) { return run_single(std::move(call), nullptr); }

// A cursor has one snapshot at any isolation level.
Task<> PooledBackend::stream(Call call, RowSink consume) {
  const std::shared_ptr<Connector> connector = pool_->connector();
  const PostgresOptions& limits = connector->options().postgres;
  // If streams held all connections, their consumers would wait for each other.
  const auto max_streams = std::clamp<std::size_t>(limits.max_connections * 3 / 4, 1, kStreamPermits);
  const std::size_t share = kStreamPermits / max_streams;
  std::optional<WaitSpan> wait(connector->connection_wait());
  const Result<> admitted = co_await with_timeout(limits.acquire_timeout, streams_.acquire(share)).result();
  if (!admitted) wait->fail(Code::kUnavailable);
  wait.reset();
  if (!admitted) {
    co_await Error::unavailable("{} streams are already running; try again or raise PostgresOptions::max_connections",
                                max_streams);
  }
  const Defer release([this, share] { streams_.release(share); });
  const TransactionOptions options{.isolation = Isolation::kReadCommitted, .read_only = true};
  co_await run_attempts(options, [&](PooledTurn& turn) {
    return turn.run_body([&](Transaction&) { return turn.stream(call, consume); });
  });
}

Task<std::vector<StatementResult>> PooledBackend::batch(TransactionOptions options, std::vector<Statement> statements) {
  std::vector<StatementResult> results;
  co_await run_attempts(std::move(options),
                        [&](PooledTurn& turn) { return turn.run_whole_batch(&statements, &results); });
  co_return results;
}

Task<> PooledBackend::transaction(TransactionOptions options, TransactionBody body) {
  co_await run_attempts(std::move(options), [&](PooledTurn& turn) { return turn.run_body(std::ref(body)); });
}

Task<> PooledBackend::without_transaction(std::chrono::milliseconds statement_timeout, TransactionBody body) {
  const TransactionOptions options{.attempts = 1, .statement_timeout = statement_timeout};
  co_await run_attempts(options, [&](PooledTurn& turn) { return turn.run_without_transaction(std::ref(body)); });
}

DatabaseStats PooledBackend::stats() const {
  DatabaseStats stats = pool_->stats();
  stats.transactions = stats.commits = commits_.load(std::memory_order_relaxed);
  stats.retries = retries_.load(std::memory_order_relaxed);
  return stats;
}

Task<std::function<void()>> PooledBackend::prepare_options(DatabaseOptions options) {
  const std::shared_ptr<Connector> current = pool_->connector();
  const std::shared_ptr<Connector> next = co_await current->successor(std::move(options));
  if (!next->has_same_target(*current)) {
    co_return Error::invalid_argument("the hosts, the database and the schema cannot change without a restart");
  }
  const bool has_new_url = next->options().url != current->options().url ||
                           next->options().postgres.replica_url != current->options().postgres.replica_url;
  if (has_new_url) co_await next->connect();
  co_return std::function<void()>([pool = pool_, next, has_new_url] { pool->set_connector(next, has_new_url); });
}

Task<Answer> PooledBackend::run_single(Call call, RowCheck check) {
  Answer answer;
  co_await run_attempts({}, [&](PooledTurn& turn) {
    answer = {};
    return turn.run_single(&call, check, &answer);
  });
  co_return answer;
}

}  // namespace skerry::sql::internal
