// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner/loop.h"

#include <algorithm>

#include "skerry/async/internal/gate.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/durable/internal/receipt.h"
#include "skerry/durable/internal/retention.h"
#include "skerry/telemetry/log.h"

namespace skerry::saga::internal {
namespace {

using std::chrono::milliseconds;

/// Backoff after a failed turn; doubles up to the maximum.
constexpr milliseconds kFirstPause{100};
constexpr milliseconds kMaxPause{10'000};
/// How often open sagas are counted and old ones are removed.
constexpr milliseconds kHouseInterval{5'000};

/// How soon an instance learns of the timers and leases of instances on other machines.
constexpr milliseconds kServerSweepInterval{1'000};

/// How long a stop waits for the outcome of a call to be stored.
constexpr milliseconds kOutcomeTimeout{5'000};
constexpr milliseconds kDrainCheckInterval{20};

bool calls_once(const StepPlan& step) { return step.run == Mode::kCall && step.retry.max_attempts == 1; }
bool cannot_repeat(const PendingCall& call) { return calls_once(call.plan()) && !call.input.key.compensates(); }

// SQLSTATE 08007 is "transaction resolution unknown".
bool may_have_committed(const Error& error) { return error.detail("sqlstate") == "08007"; }

milliseconds pause_after(int failures) { return std::min(kMaxPause, kFirstPause * (1 << std::min(failures - 1, 10))); }

}  // namespace

Task<> RunnerLoop::run() {
  return race(skerry::internal::set_on_cancellation(&stopping_),
              shielded(std::chrono::nanoseconds::max(), race(work(), drain())));
}

// Meanwhile, work() renews the leases and starts no calls.
Task<> RunnerLoop::drain() {
  co_await stopping_.wait();
  milliseconds limit{0};
  for (const Plan* plan : state_.plans()) {
    for (const StepPlan& step : plan->steps) {
      if (calls_once(step)) limit = std::max(limit, step.timeout + kOutcomeTimeout);
    }
  }
  const auto began = steady_now();
  while ((awaited_calls_ > 0 || !in_turn_.empty()) && std::chrono::floor<milliseconds>(steady_now() - began) < limit)
    co_await sleep(kDrainCheckInterval);
}

Task<> RunnerLoop::work() {
  milliseconds sweep = state_.options().sweep;
  if (state_.database().engine() != sql::Engine::kSqlite) sweep = std::min(sweep, kServerSweepInterval);
  const auto report = [](const Error& error) {
    log::error("cannot read sagas; retrying", {{"error", error.to_string()}});
  };
  durable::Statements agenda;
  for (const Plan* plan : state_.plans()) add_agenda_queries(agenda, plan->name, plan->version);
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope_ = &scope;
    scope.go([&] { return state_.alarm().run({sweep, report}, [this] { return begin_turns(); }); });
    scope.go_on(skerry::internal::worker_for_upkeep(), [this]() { return renew(); });
    scope.go([this]() { return keep_house(); });
    scope.go([this]() { return watch_leases(); });
    scope.go([&] { return durable::keep_on_agenda(state_.database(), agenda); });
    durable::Retention retention(state_.database(), kEndedSagas, state_.options().keep_ended);
    co_await durable::keep_pruning(kHouseInterval, "cannot remove old sagas", [&]() -> Task<bool> {
      co_await state_.synchronize_clock(state_.database());
      const std::int64_t before_ms = co_await retention.horizon(state_.now_ms());
      co_return co_await purge_ended(state_.database(), before_ms) == kMaxPurged;
    });
  });
}

Task<durable::NextLook> RunnerLoop::begin_turns() {
  co_await state_.synchronize_clock(state_.database());
  passed_over_ = false;
  std::int64_t next_ms = kNever;
  const std::int64_t now_ms = state_.now_ms();
  for (const Plan* plan : state_.plans()) next_ms = std::min(next_ms, co_await begin_turns_of(plan, now_ms));
  for (const auto& [id, deferral] : deferred_) {
    if (deferral.until_ms > now_ms) next_ms = std::min(next_ms, deferral.until_ms);
  }
  co_return durable::NextLook{next_ms, state_.now_ms()};
}

Task<std::int64_t> RunnerLoop::begin_turns_of(const Plan* plan, std::int64_t now_ms) {
  // Fetch one more than can fit, to detect whether any saga is skipped.
  const std::size_t most = state_.options().max_active + in_turn_.size() + deferred_.size() + 1;
  DueQuery query{.definition = plan->name,
                 .version = plan->version,
                 .owner = state_.owner(),
                 .now_ms = -1,
                 .limit = static_cast<std::int64_t>(most)};
  const auto first = co_await next_due_ms(state_.database(), query);
  if (first.value_or(kNever) > now_ms) co_return first.value_or(kNever);
  query.now_ms = now_ms;
  for (std::string& id : co_await due_ids(state_.database(), query)) {
    if (in_turn_.size() + calling_.size() >= state_.options().max_active) {
      passed_over_ = true;
      break;
    }
    const auto deferral = deferred_.find(id);
    if (deferral != deferred_.end() && deferral->second.until_ms > now_ms) continue;
    if (!in_turn_.insert(id).second) {
      passed_over_ = true;
      continue;
    }
    scope_->go([this](std::string of) { return take_turn(std::move(of)); }, std::move(id));
  }
  const auto next = co_await next_due_ms(state_.database(), std::move(query));
  co_return next.value_or(kNever);
}

Task<> RunnerLoop::take_turn(std::string id) {
  auto calls = co_await panic_as_error(turn_transaction(id)).result();
  if (!calls && may_have_committed(calls.error())) co_await disown(id);
  in_turn_.erase(id);
  if (calls && *calls) {
    deferred_.erase(id);
    begin(**std::move(calls));
  } else if (const milliseconds pause = defer(id); !calls) {
    log::warning("cannot advance a saga; retrying",
                 {{"id", id}, {"error", calls.error().to_string()}, {"pause_ms", pause.count()}});
  }
  if (passed_over_) state_.alarm().wake();
}

// Outside the turn, in which a read of the outbox would conflict with every transaction that publishes.
Task<Transit> RunnerLoop::read_transit(std::string id) {
  Transit transit{.seen_at = state_.now(), .broker_delays_replies = state_.broker_delays_replies()};
  const std::optional<SagaRow> row = co_await find_row(state_.database(), std::move(id));
  // The turn reports a damaged row.
  const Progress progress = row ? parse_json<Progress>(row->progress).value_or(Progress()) : Progress();
  for (const StepProgress& step : progress.steps) {
    if (!step.receipt) continue;
    if (co_await durable::is_unsent(state_.database(), *step.receipt)) transit.unsent.push_back(*step.receipt);
  }
  co_return transit;
}

Task<std::optional<std::vector<PendingCall>>> RunnerLoop::turn_transaction(std::string id) {
  if (stopping_.is_set()) co_return std::nullopt;
  const Transit transit = co_await read_transit(id);
  co_return co_await state_.database().transaction(
      [&](sql::Transaction& tx) -> Task<std::optional<std::vector<PendingCall>>> {
        // All instances find the same due sagas. Skipping the locked ones shares them out.
        const bool locked = co_await try_lock_row(tx, id);
        if (!locked) co_return std::nullopt;
        std::optional<Turn> turn = co_await Turn::load(state_, tx, id);
        if (!turn) co_return std::vector<PendingCall>();
        const bool claimed = co_await turn->claim();
        if (!claimed) co_return std::vector<PendingCall>();
        turn->set_transit(transit);
        co_await turn->feed({EventKind::kTimer});
        co_await turn->save();
        co_return turn->take_calls();
      });
}

milliseconds RunnerLoop::defer(const std::string& id) {
  Deferral& deferral = deferred_[id];
  const milliseconds pause = pause_after(++deferral.failures);
  deferral.until_ms = state_.now_ms() + pause.count();
  state_.alarm().wake_for(deferral.until_ms);
  return pause;
}

// After an unconfirmed commit, the row may say that this runner is making calls that it never started. Without the
// lease, the saga recovers as it does after a crash.
Task<> RunnerLoop::disown(std::string id) {
  for (int failures = 0;;) {
    const Result<bool> released = co_await release_lease(state_.database(), state_.owner(), id).result();
    if (released) break;
    log::warning("cannot release a saga's lease; retrying", {{"id", id}, {"error", released.error().to_string()}});
    co_await sleep(pause_after(++failures));
  }
  state_.alarm().wake();
}

void RunnerLoop::begin(std::vector<PendingCall> calls) {
  for (PendingCall& call : calls) {
    ++calling_[call.input.key.saga];
    is_calling_ = true;
    if (cannot_repeat(call)) ++awaited_calls_;
    scope_->go([this](PendingCall of) { return make_call(std::move(of)); }, std::move(call));
  }
}

Task<> RunnerLoop::make_call(PendingCall call) {
  Result<Change> made = co_await attempt(call).result();
  SagaEvent event{.kind = EventKind::kDone, .step = call.step, .round = call.input.key.round};
  if (!made) {
    // Unreadable data is no reason to undo a saga. The attempts give another version its chance, and then an operator.
    event.sticks = is_unreadable_data(made.error());
    const bool refused = event.sticks ? call.input.key.compensates() : call.actions().refuses(made.error());
    event.kind = refused ? EventKind::kRefused : EventKind::kFailed;
    event.reason = made.error().message();
  }
  if (!cannot_repeat(call)) ++awaited_calls_;
  Change change = made ? *std::move(made) : Change();
  co_await conclude(call, std::move(event), std::move(change));
  --awaited_calls_;
  const auto calling = calling_.find(call.input.key.saga);
  if (--calling->second == 0) calling_.erase(calling);
  is_calling_ = !calling_.empty();
  if (passed_over_) state_.alarm().wake();
}

Task<Change> RunnerLoop::attempt(PendingCall call) {
  const telemetry::BaggageGuard baggage(telemetry::Baggage::parse(call.baggage).value_or(telemetry::Baggage()));
  const std::string& saga = call.definition->plan.name;
  telemetry::Span span =
      telemetry::Span::start(attempt_span_name(saga, call.input.key), attempt_span_options(call.trace));
  identify_saga(span, *call.definition, call.input.key.saga);
  span.set("saga.attempt", std::int64_t{call.input.attempt});
  auto made = panic_as_error(call.action().call(call.input));
  Result<Change> result = co_await with_timeout(call.plan().timeout, std::move(made)).result();
  if (!result) span.fail(result.error());
  co_return co_await std::move(result);
}

// Retries until the outcome is stored or another runner owns the saga; that runner then repeats the call.
Task<> RunnerLoop::conclude(PendingCall call, SagaEvent event, Change change) {
  for (int failures = 0;;) {
    auto calls = co_await panic_as_error(conclude_transaction(call, event, change)).result();
    if (calls) {
      begin(*std::move(calls));
      co_return;
    }
    if (may_have_committed(calls.error())) {
      co_await disown(call.input.key.saga);
      co_return;
    }
    const milliseconds pause = pause_after(++failures);
    log::warning("cannot store the outcome of a saga step; retrying",
                 {{"key", call.input.key.text()}, {"error", calls.error().to_string()}, {"pause_ms", pause.count()}});
    co_await sleep(pause);
  }
}

Task<std::vector<PendingCall>> RunnerLoop::conclude_transaction(PendingCall call, SagaEvent event, Change change) {
  return state_.database().transaction(
      [this, call = std::move(call), event = std::move(event),
       change = std::move(change)](sql::Transaction& tx) -> Task<std::vector<PendingCall>> {
        std::optional<Turn> turn = co_await Turn::load(state_, tx, call.input.key.saga);
        if (!turn || !turn->keep_lease(call.fence)) co_return std::vector<PendingCall>();
        if (stopping_.is_set()) turn->hold_calls();
        const Result<std::string> fits = change ? turn->data_after(change) : std::string();
        SagaEvent told = event;
        if (!fits) told = {EventKind::kFailed, event.step, event.round, fits.error().message()};
        co_await turn->feed(std::move(told), fits ? change : nullptr);
        co_await turn->feed({EventKind::kTimer});
        co_await turn->save();
        co_return turn->take_calls();
      });
}

Task<> RunnerLoop::renew() {
  return skerry::internal::run_periodically(
      {.interval = state_.options().lease / 3, .pauses_first = true},
      [this]() -> Task<> {
        const std::int64_t until_ms = state_.now_ms() + state_.options().lease.count();
        if (is_calling_) co_await renew_leases(state_.database(), state_.owner(), until_ms);
      },
      [](const Error& error) { log::warning("cannot renew saga leases", {{"error", error.to_string()}}); });
}

// Apart from renew(), which must not wait for a locked row.
Task<> RunnerLoop::watch_leases() {
  return skerry::internal::run_periodically(
      {.interval = state_.options().lease, .pauses_first = true}, [this] { return release_idle_leases(); },
      [](const Error& error) { log::warning("cannot check saga leases", {{"error", error.to_string()}}); });
}

// A failover that loses commits can bring back a row that waits for a call which this runner has finished. Nobody
// would take it over: a runner renews all its leases, and does not look for its own expired ones.
Task<> RunnerLoop::release_idle_leases() {
  const std::vector<std::string> ids = co_await leased_ids(state_.database(), state_.owner());
  for (const std::string& id : ids) {
    if (calling_.contains(id) || !in_turn_.insert(id).second) continue;
    const Result<bool> released = co_await release_lease(state_.database(), state_.owner(), id).result();
    in_turn_.erase(id);
    state_.alarm().wake();
    if (!released) co_await released.error();
    if (*released) log::warning("the database has lost the outcome of a saga step; repeating it", {{"id", id}});
  }
}

Task<> RunnerLoop::keep_house() {
  for (;;) {
    const Result<> refreshed = co_await refresh_metrics().result();
    if (!refreshed) log::warning("cannot count sagas", {{"error", refreshed.error().to_string()}});
    const Result<> followed = co_await follow_clock().result();
    if (!followed) log::warning("cannot check saga timers", {{"error", followed.error().to_string()}});
    // Drop entries for sagas that another instance has advanced.
    const std::int64_t old_ms = state_.now_ms() - 2 * kMaxPause.count();
    std::erase_if(deferred_, [&](const auto& deferred) { return deferred.second.until_ms < old_ms; });
    co_await skerry::internal::pause_between_rounds(kHouseInterval);
  }
}

// Other instances may go by the old time for some seconds more, so one look after a jump is not enough.
Task<> RunnerLoop::follow_clock() {
  constexpr int kLooksAfterJump = 3;
  co_await state_.synchronize_clock(state_.database());
  const std::int64_t now_ms = state_.now_ms();
  if (std::exchange(last_house_ms_, now_ms) >
      now_ms + std::chrono::milliseconds(skerry::internal::kMinClockJump).count()) {
    future_looks_ = kLooksAfterJump;
    deferred_.clear();
  }
  if (future_looks_ == 0) co_return;
  co_await recall_from_future(state_.database(), now_ms, state_.options().lease);
  --future_looks_;
  state_.alarm().wake();
}

Task<> RunnerLoop::refresh_metrics() {
  co_await state_.synchronize_clock(state_.database());
  const std::vector<OpenCount> open = co_await count_open(state_.database());
  state_.metrics().show_open(state_.plans(), open, state_.now_ms());
  std::map<std::pair<std::string, int>, std::int64_t> unknown;
  for (const OpenCount& count : open) {
    if (state_.find(count.definition, count.version) == nullptr)
      unknown[{count.definition, count.version}] += count.count;
  }
  for (const auto& [definition, count] : unknown) {
    if (reported_unknown_.contains(definition)) continue;
    log::warning("skipping sagas whose definition is not registered in this process",
                 {{"saga", definition.first}, {"version", std::int64_t{definition.second}}, {"count", count}});
  }
  reported_unknown_ = std::move(unknown);
}

}  // namespace skerry::saga::internal
