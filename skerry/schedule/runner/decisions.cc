// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/runner/decisions.h"

#include <algorithm>

#include "skerry/base/internal/rfc3339.h"

namespace skerry::schedule::internal {
namespace {

// Beyond the lease, which is how long a takeover may need.
constexpr std::chrono::seconds kOverdueMargin{30};

std::string moment_text(std::int64_t time) { return format_rfc3339<std::chrono::seconds>(time / 1000); }
RunView run_at(std::int64_t time) { return {.id = moment_text(time), .scheduled_ms = time}; }

}  // namespace

bool Decisions::has_own_schedule() const {
  return state_.schedule == job_->definition.when.text() && state_.zone == options().zone;
}

bool Decisions::is_full() const {
  return std::ranges::count(state_.runs, false, &OpenRun::replaced) >= options().max_open_runs;
}

bool Decisions::is_too_late(std::int64_t time) const {
  return options().missed == Missed::kSkip && now_ - time > options().start_timeout.count();
}

// A new schedule does not reach into the past, but the runs that the old one owes are not forgotten.
void Decisions::adopt_schedule_from(std::int64_t time) {
  if (has_own_schedule()) return;
  if (const auto owed = state_.next_ms; owed && *owed <= now_) {
    const Result<Calendar> old =
        Calendar::load(state_.schedule, {.zone = state_.zone, .daylight_saving = options().daylight_saving});
    open_runs(*owed, old ? times_to_run(*old, *owed) : std::vector<std::int64_t>());
    time = now_;
  }
  state_.schedule = job_->definition.when.text();
  state_.zone = options().zone;
  state_.questioned_ms.reset();
  state_.planned_ms = std::max(state_.planned_ms, time);
  if (!state_.paused) state_.next_ms = job_->calendar.next_after(state_.planned_ms);
}

// Waiting for the clock to catch up would stop the job. Only a run that has just taken place is not repeated.
void Decisions::follow_clock_back() {
  const auto longest_delay = std::chrono::ceil<std::chrono::milliseconds>(options().retry.backoff.max);
  for (OpenRun& run : state_.runs) {
    const std::int64_t longest = (run.is_running() ? options().lease_timeout : longest_delay).count();
    if (is_long(run.until_ms - now_ - longest)) run.until_ms = run.is_running() ? now_ + longest : now_;
  }
  if (state_.questioned_ms > now_) state_.questioned_ms = now_;
  if (!is_long(state_.planned_ms - now_)) return;
  const std::optional<std::int64_t> next = job_->calendar.next_after(now_);
  const bool has_run =
      (state_.last && state_.last->scheduled_ms == next) ||
      std::ranges::any_of(state_.runs, [&](const OpenRun& run) { return run.view.scheduled_ms == next; });
  if (!has_run) state_.planned_ms = now_;
}

void Decisions::plan() {
  if (!has_own_schedule()) {
    if (!state_.questioned_ms) state_.questioned_ms = now_;
    if (now_ - *state_.questioned_ms < options().lease_timeout.count()) return;
    adopt_schedule_from(*state_.questioned_ms);
  }
  state_.questioned_ms.reset();
  if (state_.paused) return;
  // Not the stored time, because the rules of the zone may have changed.
  state_.next_ms = job_->calendar.next_after(state_.planned_ms);
  if (!state_.next_ms || *state_.next_ms > now_) return;
  open_runs(*state_.next_ms, times_to_run(job_->calendar, *state_.next_ms));
  state_.planned_ms = now_;
  state_.next_ms = job_->calendar.next_after(now_);
}

std::vector<std::int64_t> Decisions::times_to_run(const Calendar& calendar, std::int64_t first) const {
  const std::ptrdiff_t room = std::max<std::ptrdiff_t>(options().max_open_runs - std::ssize(state_.runs), 1);
  std::vector<std::int64_t> times;
  while (std::ssize(times) < (options().missed == Missed::kRunAll ? room : 1)) {
    const auto time = calendar.latest(first - 1, times.empty() ? now_ : times.back() - 1);
    if (!time || is_too_late(*time)) break;
    times.push_back(*time);
  }
  std::ranges::reverse(times);
  return times;
}

void Decisions::open_runs(std::int64_t first, const std::vector<std::int64_t>& times) {
  if (times.empty() || times.front() > first) {
    const std::string until = moment_text(times.empty() ? now_ : times.front());
    record(run_at(first), {kMissed, "no instance could start the runs from this time until " + until});
  }
  if (times.empty()) {
    state_.last = entries_.back();
    return;
  }
  replace_runs();
  // A run that waits for an instance or a takeover does not count, or a crash would also cost the runs after it.
  const bool busy = std::ranges::any_of(state_.runs, [this](const OpenRun& run) { return run.until_ms > now_; });
  for (const std::int64_t time : times) {
    if (busy && options().overlap == Overlap::kSkip) {
      record(run_at(time), {kSkipped, "an earlier run had not ended"});
    } else if (is_full()) {
      record(run_at(time), {kSkipped, "max_open_runs was reached"});
    } else {
      state_.runs.push_back({.view = run_at(time), .until_ms = now_});
    }
  }
}

void Decisions::replace_runs() {
  if (options().overlap != Overlap::kReplace) return;
  for (std::size_t i = state_.runs.size(); i-- > 0;) {
    state_.runs[i].replaced = true;
    if (!state_.runs[i].is_running()) end_run(i, {kReplaced, "a later run was due"}, 0);
  }
}

const RunView& Decisions::record(RunView run, const AttemptEnd& end) {
  run.state = end.state;
  run.reason = end.reason;
  run.trace_id = end.trace_id;
  run.ended_ms = now_;
  ++state_.entries;
  return entries_.emplace_back(std::move(run));
}

void Decisions::end_run(std::size_t index, const AttemptEnd& end, double random) {
  OpenRun& run = state_.runs[index];
  const RunView& entry = record(run.view, end);
  bool again = end.state == kInterrupted;
  run.until_ms = now_;
  if (end.state == kFailed) {
    again = options().retry.has_attempts_left(++run.failures);
    const auto delay = options().retry.delay_after(static_cast<std::uint32_t>(run.failures), random);
    run.until_ms += std::chrono::ceil<std::chrono::milliseconds>(delay).count();
  } else if (end.state == kLost) {
    again = run.losses++ < options().max_recoveries;
  } else if (end.state == kSucceeded) {
    state_.last_success_ms = now_;
  }
  if (again && !run.replaced) {
    run.owner.clear();
    run.view = {.id = entry.id, .scheduled_ms = entry.scheduled_ms, .manual = entry.manual, .attempt = entry.attempt};
  } else {
    state_.last = entry;
    state_.runs.erase(state_.runs.begin() + static_cast<std::ptrdiff_t>(index));
  }
}

void Decisions::end_attempt(const std::string& id, int attempt, const AttemptEnd& end, double random) {
  for (std::size_t i = 0; i < state_.runs.size(); ++i) {
    const OpenRun& run = state_.runs[i];
    if (run.owner == job_->owner && run.view.id == id && run.view.attempt == attempt) return end_run(i, end, random);
  }
}

void Decisions::renew_leases() {
  const std::int64_t lease = options().lease_timeout.count();
  for (OpenRun& run : state_.runs) {
    if (run.owner == job_->owner && run.until_ms - now_ <= lease * 3 / 4) run.until_ms = now_ + lease;
  }
}

void Decisions::check_leases() {
  renew_leases();
  for (std::size_t i = state_.runs.size(); i-- > 0;) {
    const OpenRun& run = state_.runs[i];
    if (run.is_running() && run.until_ms <= now_) end_run(i, {kLost, "the instance stopped renewing its lease"}, 0);
  }
}

std::vector<std::size_t> Decisions::startable() const {
  const bool alone = options().overlap != Overlap::kAllow;
  std::vector<std::size_t> indexes;
  if (alone && std::ranges::any_of(state_.runs, &OpenRun::is_running)) return indexes;
  // Scheduled runs keep their order. An operator's run passes one that is paused or waits for a retry.
  bool held = state_.paused;
  for (std::size_t i = 0; i < state_.runs.size(); ++i) {
    const OpenRun& run = state_.runs[i];
    if (run.is_running() || (held && !run.view.manual)) continue;
    indexes.push_back(i);
    held = held || alone;
  }
  return indexes;
}

void Decisions::start_due_runs() {
  follow_clock_back();
  plan();
  for (const std::size_t index : startable()) {
    OpenRun& run = state_.runs[index];
    if (run.until_ms > now_) continue;
    run.owner = job_->owner;
    run.until_ms = now_ + options().lease_timeout.count();
    run.view.state = kRunning;
    run.view.instance = job_->instance;
    run.view.started_ms = now_;
    ++run.view.attempt;
    if (options().overlap != Overlap::kAllow) return;
  }
}

void Decisions::set_paused(bool paused) {
  if (std::exchange(state_.paused, paused) == paused) return;
  state_.planned_ms = now_;
  state_.next_ms = !paused && has_own_schedule() ? job_->calendar.next_after(now_) : std::nullopt;
}

Result<> Decisions::request_run(std::string id) {
  const std::string& name = job_->definition.name;
  const auto is_under_way = [this](const OpenRun& run) {
    return run.is_running() || (run.view.manual && run.until_ms <= now_);
  };
  if (options().overlap == Overlap::kSkip && std::ranges::any_of(state_.runs, is_under_way)) {
    return fail(Error::failed_precondition("the job {} is already running; try again when it has ended", name));
  }
  replace_runs();
  if (is_full()) return fail(Error::failed_precondition("the job {} has reached max_open_runs; try again later", name));
  state_.runs.push_back({.view = {.id = std::move(id), .scheduled_ms = now_, .manual = true}, .until_ms = now_});
  return {};
}

std::optional<std::int64_t> Decisions::next_due() const {
  std::optional<std::int64_t> due = has_own_schedule() ? state_.next_ms : std::nullopt;
  for (const std::size_t index : startable()) {
    if (!due || state_.runs[index].until_ms < *due) due = state_.runs[index].until_ms;
  }
  return due;
}

bool Decisions::is_long(std::int64_t delay) const { return delay > (options().lease_timeout + kOverdueMargin).count(); }

std::string Decisions::obstacle() const {
  for (const OpenRun& run : state_.runs) {
    if (!run.is_running() || run.until_ms <= now_) continue;
    if (!is_long(now_ - run.view.started_ms.value_or(now_) - options().attempt_timeout.count())) continue;
    return fmt::format("the run {} continues long after its attempt_timeout; restart the instance {}", run.view.id,
                       run.view.instance);
  }
  return {};
}

JobView Decisions::view() const {
  const auto running = static_cast<int>(std::ranges::count_if(state_.runs, &OpenRun::is_running));
  return {.name = job_->definition.name,
          .schedule = state_.schedule,
          .zone = state_.zone,
          .paused = state_.paused,
          .overdue = is_long(now_ - state_.next_ms.value_or(now_)) || !obstacle().empty(),
          .running = running,
          .waiting = static_cast<int>(state_.runs.size()) - running,
          .next_ms = state_.next_ms,
          .last = state_.last};
}

}  // namespace skerry::schedule::internal
