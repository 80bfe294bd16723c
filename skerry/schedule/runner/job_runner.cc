// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/runner/job_runner.h"

#include <algorithm>
#include <set>

#include "skerry/async/internal/other_workers.h"
#include "skerry/async/internal/request_label.h"
#include "skerry/async/race.h"
#include "skerry/async/recover.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/utf8.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/span.h"

namespace skerry::schedule::internal {
namespace {

// How soon an instance notices what another has done, or that the clock was set.
constexpr std::chrono::milliseconds kMaxTurnInterval{5'000};
constexpr std::chrono::seconds kTurnTimeout{10};
constexpr std::chrono::seconds kHandBackTimeout{2};
constexpr std::chrono::milliseconds kDrainPollInterval{50};
constexpr std::size_t kMaxReasonBytes = 1024;

}  // namespace

void JobRunner::Attempt::cancel(AttemptEnd why) {
  if (cancelled.is_set()) return;
  cancellation = std::move(why);
  cancelled.set();
}

Task<> JobRunner::run() {
  handler_worker_ = Worker::current();
  const durable::WorkInHand keeps_awake;
  co_await skerry::internal::run_on(&skerry::internal::worker_for_upkeep(), [this] {
    return race(with_scope([this](Scope& scope) { return take_turns(scope); }), limit_drain());
  });
}

void JobRunner::stop() {
  stopping_.set();
  wake();
}

Task<> JobRunner::limit_drain() {
  co_await stopping_.wait();
  co_await sleep(options().drain_timeout);
  // A handler in blocking() outlasts its cancellation, and needs its lease for as long.
  while (std::ranges::any_of(attempts_, [](const auto& entry) { return !entry.second.end; })) {
    for (auto& [key, attempt] : attempts_) attempt.cancel({kInterrupted, "the instance stopped"});
    co_await sleep(kDrainPollInterval);
  }
  co_await sleep(kHandBackTimeout);
  log::warning("cannot record the end of a job's runs; they will count as lost", {{"name", job_.definition.name}});
}

Task<> JobRunner::take_turns(Scope& scope) {
  const auto interval = std::min(kMaxTurnInterval, options().lease_timeout / 6);
  const auto warn = [this](const Error& error) {
    log::warning("cannot schedule a job; retrying", {{"name", job_.definition.name}, {"error", error.to_string()}});
  };
  stored_at_ = steady_now();
  return alarm_.run({interval, warn, {.first = std::chrono::milliseconds(100), .max = interval}},
                    [this, &scope] { return with_timeout(kTurnTimeout, take_turn(scope)); });
}

Task<durable::NextLook> JobRunner::take_turn(Scope& scope) {
  if (is_done()) co_return durable::NextLook{.is_done = true};
  const Moment asked = steady_now();
  Moment decided;
  const Decisions stored = co_await store_.update([&](Decisions& decisions) {
    decided = steady_now();
    for (const auto& [key, attempt] : attempts_) {
      if (attempt.end) decisions.end_attempt(key.first, key.second, *attempt.end, random_fraction());
    }
    // If this process was without the database, the owner of a run may have been too, and may have an end to record.
    // If the clock has jumped ahead, the owner has had no time to renew its lease.
    const auto half_lease = options().lease_timeout / 2;
    if (decided - stored_at_ > half_lease || decisions.now() - stored_ms_ > half_lease.count()) {
      patient_until_ = decided + options().lease_timeout;
    }
    if (decided < patient_until_) {
      decisions.renew_leases();
    } else {
      decisions.check_leases();
    }
    if (!stopping_.is_set()) decisions.start_due_runs();
    return Result<>();
  });
  stored_at_ = decided;
  stored_ms_ = stored.now();
  reporter_.report(stored);
  const std::string known = std::exchange(obstacle_, stored.obstacle());
  if (!obstacle_.empty() && obstacle_ != known) {
    log::error("job is held up", {{"name", job_.definition.name}, {"reason", obstacle_}});
  }
  match_attempts(scope, stored, asked);
  if (stopping_.is_set()) co_return durable::NextLook{.is_done = is_done()};
  co_return durable::NextLook{stored.next_due().value_or(durable::kNever),
                              stored.now() + (steady_now() - decided) / std::chrono::milliseconds(1)};
}

void JobRunner::match_attempts(Scope& scope, const Decisions& decisions, Moment asked) {
  std::set<const Attempt*> owned;
  for (const OpenRun& open : decisions.state().runs) {
    if (open.owner != job_.owner) continue;
    const RunView& view = open.view;
    const Moment deadline =
        asked + std::chrono::milliseconds(open.until_ms - decisions.now()) - options().lease_timeout / 10;
    // After a turn that outlasted the lease, the next one finds out whether the run is still this instance's.
    if (deadline <= steady_now() && !attempts_.contains({view.id, view.attempt})) continue;
    const auto [entry, is_new] = attempts_.try_emplace({view.id, view.attempt});
    Attempt& attempt = entry->second;
    owned.insert(&attempt);
    attempt.lease_deadline = deadline;
    if (open.replaced) attempt.cancel({kReplaced, "a later run was due"});
    if (!is_new) continue;
    const std::chrono::sys_seconds scheduled_at(std::chrono::seconds(view.scheduled_ms / 1000));
    scope.go([this, &attempt](Run run) { return run_attempt(attempt, std::move(run)); },
             Run{job_.definition.name, view.id, scheduled_at, view.attempt, view.manual});
  }
  for (auto& [key, attempt] : attempts_) {
    if (!owned.contains(&attempt)) attempt.cancel({kLost, "another instance has taken the run"});
  }
  std::erase_if(attempts_, [&](const auto& entry) { return entry.second.end && !owned.contains(&entry.second); });
}

// Does not depend on a turn, which may be waiting for the database.
Task<AttemptEnd> JobRunner::watch_lease(Attempt& attempt) {
  while (steady_now() < attempt.lease_deadline) {
    const Result<> cancelled = co_await with_deadline(attempt.lease_deadline, attempt.cancelled.wait()).result();
    if (cancelled) co_return attempt.cancellation;
  }
  co_return AttemptEnd{kLost, "the instance could not renew its lease in time"};
}

Task<> JobRunner::call(Run run) const {
  const skerry::internal::RequestLabel label("job", &job_.definition.name);
  const Moment deadline = steady_now() + options().attempt_timeout;
  Result<> ended = co_await with_deadline(deadline, job_.definition.handler(std::move(run))).result();
  if (ended || steady_now() < deadline) co_return co_await std::move(ended);
  co_await std::move(ended).error().annotate(
      fmt::format("the attempt_timeout of {} ms has passed", options().attempt_timeout.count()));
}

Task<AttemptEnd> JobRunner::run_handler(Run run) const {
  const auto ended =
      co_await recovered(skerry::internal::run_on(handler_worker_, [&] { return call(std::move(run)); })).result();
  if (ended && *ended) co_return AttemptEnd{kSucceeded};
  const std::string cause =
      ended ? fmt::format("panic: {} {}", ended->error().message, ended->error().origin) : ended.error().to_string();
  AttemptEnd end{kFailed};
  append_valid_utf8(end.reason, trim(cause));
  co_return end;
}

Task<> JobRunner::run_attempt(Attempt& attempt, Run run) {
  telemetry::Span span = telemetry::Span::start("job " + run.job, {.new_trace = true});
  span.set("job.name", run.job);
  span.set("job.run", run.id);
  span.set("job.attempt", run.attempt);
  AttemptEnd end = co_await race(run_handler(run), watch_lease(attempt));
  if (end.state != kSucceeded) span.fail(end.state, end.reason);
  if (end.state == kFailed || end.state == kLost) {
    log::error("job failed", {{"name", run.job}, {"run", run.id}, {"attempt", run.attempt}, {"error", end.reason}});
  }
  if (span.recording()) end.trace_id = span.context().trace_id.to_hex();
  end.reason.resize(utf8_prefix(end.reason, kMaxReasonBytes).size());
  attempt.end = std::move(end);
  wake();
}

Task<JobView> JobRunner::change(Decide decide) {
  const Decisions stored = co_await store_.update(std::move(decide));
  reporter_.report(stored);
  wake();
  co_return stored.view();
}

}  // namespace skerry::schedule::internal
