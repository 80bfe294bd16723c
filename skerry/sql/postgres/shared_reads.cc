// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/shared_reads.h"

#include <algorithm>
#include <deque>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/internal/shed_queue.h"
#include "skerry/sql/pool/call_span.h"
#include "skerry/sql/postgres/error.h"
#include "skerry/sql/postgres/session.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::postgres {

namespace {

// A function that catches a cancel request turns it into a wrong answer. No statement's text shows what it runs,
// through views, operators and policies, so this asks about the whole database. PL/pgSQL has to name the error to catch
// it.
constexpr std::string_view kCatchingFunctionSql =
    "select proname::text from pg_catalog.pg_proc join pg_catalog.pg_language on prolang = pg_language.oid "
    "where lanname not in ('internal', 'c', 'sql') "
    "and (lanname <> 'plpgsql' or prosrc ~* 'query_canceled|operator_intervention|57014|57000') limit 1";
// A cancel request that comes too late for its read may hit that question.
constexpr int kFunctionLookAttempts = 3;

bool is_cancelled(const Error& error) { return error.detail("sqlstate") == "57014"; }

}  // namespace

struct SharedReads::KnownStatement {
  explicit KnownStatement(std::string_view sql) : text(scan_statement(sql)) {}

  void note_duration(std::chrono::nanoseconds duration, bool is_first) {
    // The time of a convoy's first read includes the network's, so it only shows how long the work takes at most.
    if (const std::chrono::nanoseconds known = work; !is_first || duration < known) work = (3 * known + duration) / 4;
    if (duration > kQuickRead) {
      quick_runs = 0;
    } else if (!is_quick()) {
      ++quick_runs;
    }
  }
  bool is_quick() const { return quick_runs >= kQuickReadsToShare; }

  const StatementText text;
  std::atomic<int> quick_runs{0};
  // The server's time for one run, as a moving average.
  std::atomic<std::chrono::nanoseconds> work{kQuickRead};
};

// Stands between the session and the caller's taker, which ends with the caller.
struct SharedReads::Read final : RowTaker {
  Read(Call from, std::shared_ptr<KnownStatement> known) : call(std::move(from)), statement(std::move(known)) {}

  void restart() override {}
  void take(const Row& row) override {
    if (is_abandoned || panic) return;
    try {
      call.taker->take(row);
    } catch (...) {
      panic = std::current_exception();  // of a Codec, and for the caller to see
    }
  }

  Call call;
  const std::shared_ptr<KnownStatement> statement;
  StatementResult result;
  std::optional<Error> failure;
  std::exception_ptr panic;
  bool must_go_alone = false;
  bool has_run = false;
  bool is_abandoned = false;
  bool is_too_large = false;
  // Until its turn on the connection. The convoy holds the place of its first read.
  std::optional<skerry::internal::ShedQueue::Place> place;
  Event answered;
};

// Used on one worker only.
struct SharedReads::Convoy {
  // Ends the reads that have no answer yet. Without a failure, they run alone.
  void end_reads(const std::optional<Error>& failure) {
    for (Read& read : reads) {
      if (read.answered.is_set()) continue;
      read.failure = failure;
      read.must_go_alone = !failure;
      read.answered.set();
    }
  }

  // For the spans of reads that get no connection.
  void expect_server_of(const Connector& connector) {
    const DatabaseWait wait = connector.connection_wait();
    host = wait.host;
    port = wait.port;
  }

  bool has_waiters_behind_running() const {
    return std::ranges::any_of(
        reads, [this](const Read& read) { return &read != running && !read.answered.is_set() && !read.is_abandoned; });
  }

  std::deque<Read> reads;
  std::chrono::nanoseconds expected_work{0};
  std::size_t callers = 0;
  // Set if all callers have left, and one of them without its answer.
  Event deserted;
  bool has_abandoned_read = false;
  // Set once the answer to some read is of no use, or a read has stalled.
  Event troubled;
  // Null unless the server is at work.
  Session* session = nullptr;
  Read* running = nullptr;
  bool has_cancelled = false;
  // Cancel requests that have not come back as an error. A function may have caught one, so the reads that succeed
  // meanwhile wait for another look at the database's functions.
  std::size_t open_cancels = 0;
  std::vector<Read*> doubtful;
  // For spans.
  std::string database;
  std::string host;
  std::uint16_t port = 0;
};

SharedReads::SharedReads(std::shared_ptr<SessionPool> pool, std::size_t max_reads)
    : pool_(std::move(pool)), max_reads_(max_reads) {}

std::shared_ptr<SharedReads::KnownStatement> SharedReads::shareable(const Call& call) {
  if (call.timeout || is_behind_pooler_) return nullptr;
  std::shared_ptr<KnownStatement> known;
  {
    const std::lock_guard lock(mutex_);
    if (paused_until_ && steady_now() < *paused_until_) return nullptr;
    paused_until_.reset();
    auto found = statements_.find(call.sql);
    if (found == statements_.end()) {
      if (statements_.size() == kMaxPreparedStatements) statements_.clear();
      found = statements_.emplace(call.sql, std::make_shared<KnownStatement>(call.sql)).first;
    }
    known = found->second;
  }
  const StatementText& text = known->text;
  const bool is_plain_read = text.kind == StatementKind::kRead && !text.changes_settings && !text.sql.contains('\0');
  return is_plain_read && check_arguments(text, call.arguments) ? known : nullptr;
}

std::shared_ptr<SharedReads::Convoy> SharedReads::start_convoy() {
  auto convoy = std::make_shared<Convoy>();
  go_named("sql shared reads", &SharedReads::run, shared_from_this(), convoy);
  return convoy;
}

// The convoy's task starts after the tasks that are ready now, so their reads board too.
std::shared_ptr<SharedReads::Convoy> SharedReads::boarding_convoy() {
  const std::lock_guard lock(mutex_);
  std::shared_ptr<Convoy>& convoy = boarding_[Worker::current()];
  if (convoy == nullptr || convoy->reads.size() == max_reads_ || convoy->deserted.is_set() ||
      convoy->expected_work >= kMaxConvoyWork) {
    convoy = start_convoy();
  }
  return convoy;
}

void SharedReads::end_boarding(const Convoy& convoy) {
  const std::lock_guard lock(mutex_);
  const auto found = boarding_.find(Worker::current());
  if (found != boarding_.end() && found->second.get() == &convoy) boarding_.erase(found);
}

Task<std::vector<Row>> SharedReads::fetch(Call call, Fetch alone) {
  std::shared_ptr<KnownStatement> statement = shareable(call);
  if (statement == nullptr) co_return co_await alone(std::move(call), false);
  co_await skerry::internal::EndIfCancelled();
  const std::shared_ptr<Convoy> convoy = statement->is_quick() && may_cancel_ ? boarding_convoy() : start_convoy();
  convoy->expected_work += statement->work.load();
  Read& read = convoy->reads.emplace_back(std::move(call), std::move(statement));
  co_await wait_for_answer(convoy.get(), &read);
  if (read.panic) std::rethrow_exception(read.panic);
  if (read.failure) co_return *read.failure;
  if (read.must_go_alone) co_return co_await alone(std::move(read.call), read.has_run);
  co_return std::move(read.result.rows);
}

Task<> SharedReads::wait_for_answer(Convoy* convoy, Read* read) {
  const StatementText& text = read->statement->text;
  std::optional<telemetry::Span> span;
  if (telemetry::current_span().valid()) {
    span.emplace(telemetry::current(), telemetry::SpanName::outliving(text.summary),
                 telemetry::SpanOptions{.kind = telemetry::SpanKind::kClient});
  }
  ++convoy->callers;
  if (convoy->reads.size() > 1) read->place.emplace(skerry::internal::DatabaseQueue::join());
  const Defer leave([&] {
    read->place.reset();
    read->is_abandoned = !read->answered.is_set();
    convoy->has_abandoned_read |= read->is_abandoned;
    if (read->is_abandoned) convoy->troubled.set();
    if (--convoy->callers == 0 && convoy->has_abandoned_read) convoy->deserted.set();
    if (!span) return;
    if (read->is_abandoned) mark_cancelled(*span);
    if (read->failure) mark_failed(*span, *read->failure);
    if (span->recording())
      describe_call(*span, {"postgresql", convoy->database, text.operation, text.table, convoy->host, convoy->port});
  });
  co_await read->answered.wait();
}

// Ends when the convoy is deserted. Until then, it keeps a read from holding up those behind it, as one that waits for
// a lock would. Without the guards, it only does so if that read is of no use.
Task<> SharedReads::watch_for_trouble(Convoy* convoy) {
  const Read* cancelled = nullptr;
  std::chrono::steady_clock::time_point cancelled_at;
  bool is_in_vain = false;
  for (;;) {
    const bool may_stall = convoy->session == nullptr || convoy->has_waiters_behind_running();
    if (!may_stall) co_await convoy->troubled.wait();
    const Read* read = convoy->running;
    std::chrono::milliseconds patience = convoy->troubled.is_set() ? kQuickRead : kStalledRead;
    if (is_in_vain) patience = kCancelPatience;
    if (co_await with_timeout(patience, convoy->deserted.wait()).result()) co_return;
    if (read == nullptr || read != convoy->running) continue;
    if (!read->is_abandoned && !read->is_too_large && !convoy->has_waiters_behind_running()) continue;
    convoy->troubled.set();
    read->statement->quick_runs = 0;
    convoy->has_cancelled = true;
    ++convoy->open_cancels;
    if (std::exchange(cancelled, read) != read) cancelled_at = steady_now();
    // A large result is slow to end because its rows are already on their way.
    is_in_vain = !read->is_too_large && steady_now() - cancelled_at >= kCancelPatience;
    if (is_in_vain) pause_sharing(*convoy);
    // If that fails, statement_timeout still ends the wait.
    co_await convoy->session->cancel_statement();
  }
}

void SharedReads::pause_sharing(const Convoy& convoy) {
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(paused_until_, steady_now() + kSharingPause)) return;
  }
  log::warning(
      "cancel requests do not end a read, which holds up others, so reads stop sharing connections for a while; check "
      "that any proxy in front of PostgreSQL passes them on, or set max_shared_reads to 1",
      {{"server", fmt::format("{}:{}", convoy.host, convoy.port)}, {"minutes", kSharingPause.count()}});
}

Task<> SharedReads::look_for_catching_function(Session* session, PooledSession::Timeout timeout) {
  StatementResult found;
  Result<> asked;
  for (int attempt = 0; attempt < kFunctionLookAttempts; ++attempt) {
    found = {};
    session->add(session->statement(kCatchingFunctionSql), {}, &found);
    asked = co_await session->exchange(timeout).result();
    if (session->busy() || session->lost()) co_return;
    if (asked || !is_cancelled(asked.error())) break;
  }
  may_cancel_ = asked && found.rows.empty();
  if (has_said_why_.exchange(!may_cancel_) || may_cancel_) co_return;
  if (asked) {
    log::info("reads do not share connections, because a function of the database may catch cancel requests",
              {{"function", found.rows[0].as<std::string>().value_or("")}});
  } else {
    log::info("reads do not share connections, because pg_proc cannot be read", {{"error", asked.error().message()}});
  }
}

// These reads have committed, so they cannot run again.
Task<> SharedReads::settle_doubts(Convoy* convoy, PooledSession::Timeout timeout) {
  Session* session = convoy->session;
  const auto is_usable = [session] { return !session->busy() && !session->lost(); };
  if (is_usable()) co_await look_for_catching_function(session, timeout);
  for (Read* read : convoy->doubtful) {
    if (!is_usable() || !may_cancel_) {
      read->failure = Error::unavailable(
          "a function of the database may have caught a cancel request, so the result of this read may be wrong; try "
          "again");
    }
    read->answered.set();
  }
}

// The pool cancels what a deserted convoy leaves running.
Task<> SharedReads::run(std::shared_ptr<SharedReads> self, std::shared_ptr<Convoy> convoy) {
  const Defer end([&] {
    self->end_boarding(*convoy);
    convoy->end_reads(Error::cancelled("cannot read from PostgreSQL while the runtime is stopping"));
  });
  const Result<> done = co_await race(self->travel(convoy.get()), self->watch_for_trouble(convoy.get())).result();
  self->end_boarding(*convoy);
  convoy->end_reads(done ? std::nullopt : std::optional(done.error()));
}

// The reads that have no answer when it succeeds were not sent.
Task<> SharedReads::travel(Convoy* convoy) {
  convoy->expect_server_of(*pool_->connector());
  const SessionPool::Lease lease = co_await pool_->acquire();
  end_boarding(*convoy);
  auto& session = static_cast<Session&>(*lease);
  const PooledSession::Timeout timeout = lease.connector().options().postgres.statement_timeout;
  convoy->database = session.database();
  convoy->host = session.host().name;
  convoy->port = session.host().port;
  if (!session.keeps_state()) {
    is_behind_pooler_ = true;
    co_return;
  }
  if (session.needs_reset() && !co_await session.reset_statements(timeout).result()) co_return;
  if (function_looks_.allows()) {
    co_await look_for_catching_function(&session, timeout);
    if (session.busy() || session.lost() || (!may_cancel_ && convoy->reads.size() > 1)) co_return;
  }

  std::vector<Read*> sent;
  for (Read& read : convoy->reads) {
    if (read.is_abandoned) continue;
    CachedStatement& statement = session.statement(read.call.sql);
    if (Session::needs_types(statement, read.call.arguments)) {
      read.must_go_alone = true;
      read.answered.set();
      continue;
    }
    sent.push_back(&read);
    session.add(statement, read.call.arguments, &read.result, read.call.taker != nullptr ? &read : nullptr);
  }
  if (sent.empty()) co_return;
  auto next = sent.begin();
  auto last_answer = steady_now();
  convoy->session = &session;
  convoy->running = *next;
  const auto answer = [&](const std::optional<Error>& failure) {
    Read& read = **next++;
    read.has_run = true;
    convoy->running = next != sent.end() ? *next : nullptr;
    if (convoy->running != nullptr) convoy->running->place.reset();
    const auto now = steady_now();
    read.statement->note_duration(now - std::exchange(last_answer, now), &read == sent.front());
    if (!failure && convoy->open_cancels > 0) return convoy->doubtful.push_back(&read);
    if (failure && is_cancelled(*failure) && convoy->open_cancels > 0) --convoy->open_cancels;
    // The server has rolled such a read back, so it may run again.
    read.must_go_alone = failure && (is_conflict(*failure) || failure->detail("sqlstate") == "25006" ||
                                     (convoy->has_cancelled && is_cancelled(*failure)) ||
                                     (session.has_stale_statements() && may_be_stale_statement(*failure)));
    if (!read.must_go_alone) read.failure = failure;
    read.answered.set();
  };
  // A statement that never ended is not known to be quick.
  const Defer note_unanswered([&] {
    convoy->running = nullptr;
    convoy->session = nullptr;
    if (next != sent.end()) (*next)->statement->quick_runs = 0;
  });
  const auto note_excess = [convoy] {
    convoy->running->is_too_large = true;
    convoy->troubled.set();
  };
  const Result<> done = co_await session.exchange_apart(timeout, std::ref(answer), note_excess).result();
  if (!convoy->doubtful.empty()) co_await settle_doubts(convoy, timeout);
  if (done || !session.busy()) co_return;
  if (session.lost()) co_await done.error();
  answer(done.error());
  co_await Error::unavailable("the read shared its connection with one that failed: {}", done.error().message());
}

}  // namespace skerry::sql::internal::postgres
