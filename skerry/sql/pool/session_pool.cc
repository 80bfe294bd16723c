// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/pool/session_pool.h"

#include <algorithm>

#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/resilience/internal/shed_queue.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::sql::internal {
namespace {

constexpr std::chrono::milliseconds kSweepInterval{1'000};
// How long a session may take to cancel and roll back before it is closed. A stopping runtime waits for this.
constexpr std::chrono::milliseconds kRecoveryTimeout{3'000};
// A service starts a dozen tasks at once, each with a short statement. They need not all get a session of their own.
constexpr std::size_t kSmallPoolSize = 2;
constexpr std::chrono::milliseconds kPoolGrowthInterval{25};
constexpr std::chrono::milliseconds kSurplusIdleTimeout{10'000};

}  // namespace

SessionPool::Lease::~Lease() {
  if (!pool_) return;
  if (may_recover_ && session_ && !session_->lost() && (session_->busy() || session_->in_transaction())) {
    may_recover_ = false;
    go_named("sql recovery", &SessionPool::recover, std::move(*this));
  } else {
    pool_->give_back(std::move(session_));
  }
}

SessionPool::SessionPool(std::shared_ptr<Connector> connector)
    : connector_(std::move(connector)),
      withheld_permits_(options().max_connections - std::min(options().max_connections, kSmallPoolSize)),
      permits_(options().max_connections - withheld_permits_),
      waiting_(telemetry::current().metrics().gauge("skerry_sql_waiting_calls",
                                                    "Calls that wait for a database connection",
                                                    {{"role", connector_->role_name()}})),
      metrics_(std::in_place, connector_->role_name(), options().max_connections) {
  SKERRY_CHECK(options().max_connections > 0, "PostgresOptions::max_connections must be at least 1");
}

Task<> SessionPool::connect() {
  co_await permits_.acquire();
  Lease lease = take(true);
  lease.session_ = co_await lease.connector_->connect();
}

Task<SessionPool::Lease> SessionPool::acquire() {
  const auto is_ready = [](const Lease& lease) {
    return lease.session_ && !lease.needs_ping_ && lease.session_->attach();
  };
  std::optional<Lease> lease;
  if (permits_.try_acquire() && is_ready(lease.emplace(take(true)))) co_return *std::move(lease);
  waiting_.add(1);
  const Defer stop_waiting([this] { waiting_.subtract(1); });
  bool first = true;
  const std::shared_ptr<Connector> retrying = connector();
  WaitSpan wait(retrying->connection_wait());
  Task<> trying = retrying->keep_trying([&]() -> Task<> {
    const bool may_grow = std::exchange(first, false);
    if (!lease) {
      skerry::internal::ShedQueue::Place place = skerry::internal::DatabaseQueue::join();
      co_await acquire_permit();
      place.leave();
      if (is_ready(lease.emplace(take(may_grow)))) co_return;
    }
    Lease taken = *std::move(lease);
    const std::shared_ptr<Connector> used = taken.connector_;
    lease.reset();
    // The work continues if the caller gives up. Otherwise callers with short deadlines could never fill the pool.
    struct Pending {
      Event done;
      std::optional<Result<Lease>> lease;
    };
    const auto pending = std::make_shared<Pending>();
    go_named(
        "sql connect",
        [pending, pool = shared_from_this()](Lease unready) -> Task<> {
          const Defer wake([&] { pending->done.set(); });
          pending->lease.emplace(co_await pool->make_ready(std::move(unready)).result());
        },
        std::move(taken));
    co_await pending->done.wait();
    if (!pending->lease)
      co_await Error::cancelled("cannot connect to {} while the runtime is stopping", used->product());
    if (!*pending->lease) co_await retryable_if_rotating(pending->lease->error(), *used);
    lease.emplace(**std::move(pending->lease));
  });
  const Result<> acquired = co_await trying.result();
  if (!acquired) {
    wait.fail(acquired.error().code());
    co_await acquired.error();
  }
  co_return *std::move(lease);
}

Task<> SessionPool::acquire_permit() {
  if (!begin_wait_for_growth()) co_return co_await permits_.acquire();
  const Defer leave([this] {
    const std::lock_guard lock(mutex_);
    --growth_waiters_;
  });
  // A cancellation may end the race just after the permit has been granted.
  bool is_granted = false;
  const auto wait = [](Semaphore* permits, bool* granted) -> Task<> {
    co_await permits->acquire();
    *granted = true;
  };
  Result<> ended = co_await race(wait(&permits_, &is_granted), keep_adding_permits()).result();
  if (!is_granted) co_await std::move(ended);
}

// What counts is how long the queue has lasted. Under a steady load, each single wait may be short.
bool SessionPool::begin_wait_for_growth() {
  const std::lock_guard lock(mutex_);
  if (withheld_permits_ == 0) return false;
  if (growth_waiters_++ == 0) next_growth_ = steady_now() + kPoolGrowthInterval;
  return true;
}

// Runs until it is cancelled.
Task<> SessionPool::keep_adding_permits() {
  for (;;) {
    std::size_t added = 0;
    Time next_look;
    {
      const std::lock_guard lock(mutex_);
      if (const Time now = steady_now(); now >= next_growth_) {
        next_growth_ = now + kPoolGrowthInterval;
        added = std::min(withheld_permits_, std::max<std::size_t>(size_ / 2, 1));
        withheld_permits_ -= added;
      }
      next_look = next_growth_;
    }
    if (added > 0) permits_.release(added);
    co_await sleep_until(next_look);
  }
}

// Between a change of the password on the server and set_connector(), only the open sessions work. Callers wait for
// them.
Error SessionPool::retryable_if_rotating(Error error, const Connector& used) const {
  const std::lock_guard lock(mutex_);
  if (error.code() != Code::kUnauthenticated || (size_ == 0 && connector_.get() == &used)) return error;
  return Error(Code::kUnavailable, error.message());
}

std::shared_ptr<Connector> SessionPool::connector() const {
  const std::lock_guard lock(mutex_);
  return connector_;
}

void SessionPool::set_connector(std::shared_ptr<Connector> connector, bool replaces_sessions) {
  std::size_t added = 0;
  {
    const std::lock_guard lock(mutex_);
    const std::size_t permits = options().max_connections + excess_permits_ - std::exchange(withheld_permits_, 0);
    connector_ = std::move(connector);
    const std::size_t limit = options().max_connections;
    added = limit - std::min(limit, permits);
    if (permits >= kSmallPoolSize) withheld_permits_ = std::exchange(added, 0);
    excess_permits_ = permits - std::min(limit, permits);
    while (excess_permits_ > 0 && permits_.try_acquire()) --excess_permits_;
    if (replaces_sessions) close_opened_before_ = std::max(close_opened_before_, steady_now());
    for (; size_ > limit && !idle_.empty(); --size_) idle_.erase(idle_.begin());
    if (metrics_) metrics_->set_max(limit);
  }
  if (added > 0) permits_.release(added);
  close_expired();
}

// Prefers a session of this worker, then a detached one, then a new one, and last one that has to change workers.
SessionPool::Lease SessionPool::take(bool may_grow) {
  Worker* here = Worker::current();
  const Time now = steady_now();
  Lease lease(shared_from_this());
  const std::lock_guard lock(mutex_);
  lease.connector_ = connector_;
  if (std::ranges::find(sweepers_, here) == sweepers_.end()) {
    sweepers_.push_back(here);
    go_named("sql pool", &SessionPool::sweep, lease.pool_);
  }
  const auto last_on = [&](const Worker* worker) {
    return std::find_if(idle_.rbegin(), idle_.rend(),
                        [&](const Idle& idle) { return idle.session->watch().worker() == worker; });
  };
  auto found = last_on(here);
  if (found == idle_.rend()) found = last_on(nullptr);
  if (found == idle_.rend() && (!may_grow || size_ >= options().max_connections)) found = idle_.rbegin();
  if (found == idle_.rend()) {
    ++size_;
    update_metrics();
    return lease;
  }
  if (found->session->watch().worker() != here) found->session->watch().detach();
  if (!expired(*found->session, now)) lease.session_ = std::move(found->session);
  lease.needs_ping_ = found->since <= last_failure_ || now - found->since >= options().health_check_interval;
  idle_.erase(std::next(found).base());
  update_metrics();
  return lease;
}

Task<SessionPool::Lease> SessionPool::make_ready(Lease lease) {
  if (lease.session_ && lease.session_->attach()) {
    const std::chrono::milliseconds timeout = lease.connector().options().postgres.connect_timeout;
    if (co_await lease.session_->ping(timeout).result()) co_return std::move(lease);
    replace_sessions();
  }
  lease.session_.reset();
  lease.session_ = co_await lease.connector_->connect();
  co_return std::move(lease);
}

Task<> SessionPool::recover(Lease lease) {
  const Result<> recovered = co_await shielded(kRecoveryTimeout, lease.session_->recover(kRecoveryTimeout)).result();
  if (!recovered) lease.session_->retire();
}

void SessionPool::give_back(std::unique_ptr<PooledSession> session) {
  const Time now = steady_now();
  bool is_excess = false;
  {
    const std::lock_guard lock(mutex_);
    is_excess = excess_permits_ > 0;
    if (is_excess) --excess_permits_;
    if (session && session->reusable() && !expired(*session, now) && size_ <= options().max_connections) {
      if (std::ranges::find(sweepers_, session->watch().worker()) == sweepers_.end()) session->watch().detach();
      idle_.push_back({std::exchange(session, nullptr), now});
    } else {
      if (session && !session->reusable()) last_failure_ = now;
      --size_;
    }
    update_metrics();
  }
  session.reset();
  if (!is_excess) permits_.release();
}

bool SessionPool::expired(const PooledSession& session, Time now) const {
  return session.opened_at() < std::max(close_opened_before_, connector_->last_failover()) ||
         now - session.opened_at() >= options().max_lifetime;
}

void SessionPool::close_expired() {
  const Time now = steady_now();
  const std::lock_guard lock(mutex_);
  size_ -= std::erase_if(idle_, [&](const Idle& idle) {
    PooledSession& session = *idle.session;
    return expired(session, now) || now - idle.since >= options().idle_timeout ||
           (session.watch().worker() == Worker::current() && !session.attach());
  });
  for (; size_ > kSmallPoolSize && !idle_.empty() && now - idle_.front().since >= kSurplusIdleTimeout; --size_)
    idle_.erase(idle_.begin());
  update_metrics();
}

void SessionPool::update_metrics() {
  if (metrics_) metrics_->update(size_, idle_.size());
}

Task<> SessionPool::sweep(std::shared_ptr<SessionPool> pool) {
  const Defer leave([&pool] {
    const std::lock_guard lock(pool->mutex_);
    std::erase(pool->sweepers_, Worker::current());
    for (const Idle& idle : pool->idle_) {
      if (idle.session->watch().worker() == Worker::current()) idle.session->watch().detach();
    }
  });
  while (!co_await with_timeout(kSweepInterval, pool->closed_.wait()).result()) pool->close_expired();
}

void SessionPool::replace_sessions() {
  const std::lock_guard lock(mutex_);
  close_opened_before_ = std::max(close_opened_before_, steady_now());
}

void SessionPool::close() {
  {
    const std::lock_guard lock(mutex_);
    close_opened_before_ = Time::max();
    metrics_.reset();
  }
  close_expired();
  closed_.set();
}

DatabaseStats SessionPool::stats() const {
  const std::lock_guard lock(mutex_);
  return {.connections = size_, .idle_connections = idle_.size()};
}

}  // namespace skerry::sql::internal
