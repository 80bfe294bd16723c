// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/postgres_backend.h"

#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/backoff.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/postgres/postgres_listener.h"
#include "skerry/sql/postgres/postgres_turn.h"
#include "skerry/sql/postgres/session_pool.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::sql::internal::postgres {
namespace {

constexpr BackoffPolicy kRetryBackoff{
    .first = std::chrono::milliseconds(2), .max = std::chrono::milliseconds(500), .jitter = 1};
// Low, because the transaction itself may be what ends the connection.
constexpr int kMaxReconnects = 2;
// Each stream takes a share of these, so that their limit follows the size of a reconfigured pool.
constexpr std::size_t kStreamPermits = 1U << 30U;

class PostgresBackend final : public Backend {
 public:
  explicit PostgresBackend(std::shared_ptr<Connector> connector)
      : pool_(std::make_shared<SessionPool>(std::move(connector))) {}
  ~PostgresBackend() override { pool_->close(); }

  Task<> connect() {
    co_await pool_->connect();
    const std::string schema = pool_->connector()->options().schema;
    if (schema.empty()) co_return;
    co_await transaction({.lock = "skerry_create_schema"}, [&](Transaction& tx) -> Task<> {
      // IF NOT EXISTS would need the CREATE privilege even if the schema exists.
      const auto found = co_await tx.one("select 1 from pg_namespace where nspname = ?", schema);
      if (!found) co_await tx.execute("create schema " + quote_identifier(schema));
    });
  }

  Task<std::vector<Row>> fetch(Call call, RowCheck check) override {
    Answer answer = co_await run_single(std::move(call), check);
    co_return std::move(answer.rows);
  }

  Task<Answer> write(Call call) override { return run_single(std::move(call), nullptr); }

  // A cursor has one snapshot at any isolation level.
  Task<> stream(Call call, RowSink consume) override {
    const std::shared_ptr<Connector> connector = pool_->connector();
    const PostgresOptions& limits = connector->options().postgres;
    // If streams held all connections, their consumers would wait for each other.
    const auto max_streams = std::clamp<std::size_t>(limits.max_connections * 3 / 4, 1, kStreamPermits);
    const std::size_t share = kStreamPermits / max_streams;
    const Result<> admitted = co_await with_timeout(limits.acquire_timeout, streams_.acquire(share)).result();
    if (!admitted) {
      co_await Error::unavailable("{} streams are already running; try again or raise PostgresOptions::max_connections",
                                  max_streams);
    }
    const Defer release([this, share] { streams_.release(share); });
    const TransactionOptions options{.isolation = Isolation::kReadCommitted, .read_only = true};
    co_await run_attempts(options, [&](PostgresTurn& turn) {
      return turn.run_body([&](Transaction&) { return turn.stream(call, consume); });
    });
  }

  Task<std::vector<StatementResult>> batch(TransactionOptions options, std::vector<Statement> statements) override {
    std::vector<StatementResult> results;
    co_await run_attempts(std::move(options),
                          [&](PostgresTurn& turn) { return turn.run_whole_batch(&statements, &results); });
    co_return results;
  }

  Task<> transaction(TransactionOptions options, TransactionBody body) override {
    co_await run_attempts(std::move(options), [&](PostgresTurn& turn) { return turn.run_body(std::ref(body)); });
  }

  Task<> without_transaction(std::chrono::milliseconds statement_timeout, TransactionBody body) override {
    const TransactionOptions options{.attempts = 1, .statement_timeout = statement_timeout};
    co_await run_attempts(options, [&](PostgresTurn& turn) { return turn.run_without_transaction(std::ref(body)); });
  }

  Task<std::unique_ptr<Listener>> listen(std::vector<std::string> channels) override {
    return open_listener(pool_, std::move(channels));
  }

  DatabaseStats stats() const override {
    DatabaseStats stats = pool_->stats();
    stats.transactions = stats.commits = commits_.load(std::memory_order_relaxed);
    stats.retries = retries_.load(std::memory_order_relaxed);
    return stats;
  }

  Task<std::function<void()>> prepare_options(DatabaseOptions options) override {
    const std::shared_ptr<Connector> current = pool_->connector();
    const std::shared_ptr<Connector> next = co_await Connector::make(std::move(options), current->role());
    if (!next->has_same_target(*current)) {
      co_return Error::invalid_argument("the hosts, the database and the schema cannot change without a restart");
    }
    next->succeed(*current);
    const bool has_new_url = next->options().url != current->options().url ||
                             next->options().postgres.replica_url != current->options().postgres.replica_url;
    if (has_new_url) co_await next->connect();
    co_return std::function<void()>([pool = pool_, next, has_new_url] { pool->set_connector(next, has_new_url); });
  }

 private:
  Task<Answer> run_single(Call call, RowCheck check) {
    Answer answer;
    co_await run_attempts({}, [&](PostgresTurn& turn) {
      answer = {};
      return turn.run_single(&call, check, &answer);
    });
    co_return answer;
  }

  static void apply_defaults(TransactionOptions& options, const Connector& connector) {
    const PostgresOptions& defaults = connector.options().postgres;
    if (!options.statement_timeout) options.statement_timeout = defaults.statement_timeout;
    if (!options.isolation) options.isolation = options.lock.empty() ? defaults.isolation : Isolation::kReadCommitted;
    if (connector.role() == Role::kReplica) {
      options.read_only = true;
      options.isolation = std::min(*options.isolation, Isolation::kRepeatableRead);  // the most that a standby offers
    }
  }

  template <class F>
  Task<> run_attempts(TransactionOptions options, F attempt) {
    Backoff backoff(kRetryBackoff);
    std::optional<SessionPool::Lease> lease;
    for (int attempts = 1, reconnects = 0;; ++attempts) {
      if (!lease) lease.emplace(co_await pool_->acquire());
      apply_defaults(options, lease->connector());
      PostgresTurn turn(**lease, lease->connector().options(), options);
      const Result<> done = co_await attempt(turn).result();
      if (done) {
        if (turn.sent_commit()) commits_.fetch_add(1, std::memory_order_relaxed);
        co_return;
      }
      const RetryReason reason = turn.retry_reason();
      if (reason == RetryReason::kReadOnlyServer) pool_->replace_sessions();
      if (reason == RetryReason::kReadOnlyServer || reason == RetryReason::kLostConnection) ++reconnects;
      if (reason == RetryReason::kNone || attempts >= options.attempts || reconnects > kMaxReconnects)
        co_await done.error();
      retries_.fetch_add(1, std::memory_order_relaxed);
      retries_metric_.increment();
      // This session will prepare its statements again, whereas the next one may be stale too.
      if (reason == RetryReason::kStaleStatement && (**lease).reusable()) continue;
      lease.reset();
      co_await sleep(backoff.next());
    }
  }

  const std::shared_ptr<SessionPool> pool_;
  Semaphore streams_{kStreamPermits};
  std::atomic<std::uint64_t> commits_{0};
  std::atomic<std::uint64_t> retries_{0};
  telemetry::Counter retries_metric_ = telemetry::current().metrics().counter(
      "skerry_sql_retries_total", "Retried PostgreSQL transactions and statements",
      {{"role", pool_->connector()->role_name()}});
};

}  // namespace

Task<std::unique_ptr<Backend>> open_primary(DatabaseOptions options) {
  auto backend = std::make_unique<PostgresBackend>(co_await Connector::make(std::move(options), Role::kPrimary));
  co_await backend->connect();
  co_return std::move(backend);
}

Result<std::unique_ptr<Backend>> open_replicas(DatabaseOptions options) {
  auto connector = Connector::make(std::move(options), Role::kReplica);
  if (!connector) return fail(std::move(connector));
  return std::make_unique<PostgresBackend>(*std::move(connector));
}

}  // namespace skerry::sql::internal::postgres
