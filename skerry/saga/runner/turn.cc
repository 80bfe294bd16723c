// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/runner/turn.h"

#include <algorithm>
#include <functional>

#include "skerry/base/ids.h"
#include "skerry/base/internal/clock_jumps.h"
#include "skerry/base/utf8.h"
#include "skerry/durable/internal/receipt.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/outcome.h"

namespace skerry::saga::internal {
namespace {

/// Reasons are external input; sanitise them so that the row stays readable.
std::string fit_for_row(std::string_view reason) {
  std::string fit;
  append_valid_utf8(fit, reason.substr(0, kMaxReasonBytes));
  return fit;
}

void move_timers(Progress& progress, std::int64_t by_ms) {
  if (progress.deadline_ms) *progress.deadline_ms += by_ms;
  for (StepProgress& step : progress.steps) {
    if (step.due_ms) *step.due_ms += by_ms;
  }
}

}  // namespace

Result<> check_data(const std::string& data, std::size_t max_bytes) {
  if (const std::size_t limit = std::min(max_bytes, kMaxJsonBytes); data.size() > limit) {
    return fail(
        Error::invalid_argument("saga data exceeds the limit of {} bytes (got {}); store a reference, or raise "
                                "RunnerOptions::max_data_bytes (up to {})",
                                limit, data.size(), kMaxJsonBytes));
  }
  if (!is_utf8(data)) return fail(Error::invalid_argument("saga data contains invalid UTF-8"));
  return {};
}

telemetry::SpanOptions attempt_span_options(const telemetry::SpanContext& trace) {
  const telemetry::SpanContext& running = telemetry::current_span();
  if (!trace.valid() || (running.valid() && running.trace_id == trace.trace_id)) return {};
  telemetry::SpanOptions options{.parent = trace};
  if (running.valid()) options.links.push_back(running);
  return options;
}

std::string attempt_span_name(const std::string& saga, const Key& key) {
  return fmt::format("saga {}/{}{}", saga, key.step, key.compensates() ? " compensate" : "");
}

void identify_saga(telemetry::Span& span, const AnyDefinition& definition, std::string_view id) {
  span.set("saga.id", id);
  if (!definition.id_attribute.empty()) span.set(definition.id_attribute, id);
}

Turn::Turn(RunnerState& state, sql::Transaction& tx, const AnyDefinition& definition, SagaRow row, Progress progress)
    : state_(&state),
      tx_(&tx),
      definition_(&definition),
      row_(std::move(row)),
      progress_(std::move(progress)),
      before_(progress_),
      trace_(telemetry::parse_trace_headers(row_.traceparent, row_.tracestate).value_or(telemetry::SpanContext())) {
  // The trigger of this turn causes the next steps, so propagate its baggage, including any event IDs.
  const telemetry::Baggage& baggage = telemetry::current_baggage();
  if (!baggage.empty()) row_.baggage = baggage.header();
}

Task<std::optional<Turn>> Turn::load(RunnerState& state, sql::Transaction& tx, std::string id) {
  std::optional<SagaRow> row = co_await lock_row(tx, std::move(id));
  if (!row) co_return std::nullopt;
  const JumpAhead jump = co_await state.synchronize_clock(tx);
  const AnyDefinition* definition = state.find(row->definition, row->version);
  if (definition == nullptr) {
    co_return Error::unavailable(
        "saga \"{}\" uses version {} of \"{}\", which is not registered in this process; another instance may have it",
        row->id, row->version, row->definition);
  }
  Result<Progress> progress = parse_json<Progress>(row->progress);
  if (!progress) co_return Error::internal("saga \"{}\": {}", row->id, progress.error().message());
  if (!fits(definition->plan, *progress)) {
    co_return Error::unavailable(
        "saga \"{}\" was started with different steps than version {} of \"{}\" has in this process; use a new version "
        "when steps change",
        row->id, row->version, row->definition);
  }
  // Timers and leases keep the time that they had left, whichever way the clock has jumped since the row was written.
  if (const std::chrono::milliseconds ahead(row->changed_ms - state.now_ms());
      ahead > skerry::internal::kMinClockJump) {
    move_timers(*progress, -ahead.count());
  } else if (jump.follows(row->changed_ms)) {
    move_timers(*progress, jump.by_ms);
  }
  if (std::optional<std::int64_t>& end_ms = row->lease_until_ms;
      end_ms && jump.follows(*end_ms - state.options().lease.count()))
    *end_ms += jump.by_ms;
  co_return Turn(state, tx, *definition, *std::move(row), *std::move(progress));
}

Turn Turn::create(RunnerState& state, sql::Transaction& tx, const AnyDefinition& definition, std::string id,
                  std::string data) {
  SagaRow row;
  row.id = std::move(id);
  row.definition = definition.plan.name;
  row.version = definition.plan.version;
  row.data = std::move(data);
  row.created_ms = state.now_ms();
  if (const telemetry::SpanContext& span = telemetry::current_span(); span.valid()) {
    row.traceparent = telemetry::format_traceparent(span);
    row.tracestate = span.state.header();
  }
  return {state, tx, definition, std::move(row), new_progress(definition.plan)};
}

std::optional<std::size_t> Turn::find_step(const std::string& name) const {
  const std::vector<StepPlan>& steps = definition_->plan.steps;
  const auto found = std::ranges::find(steps, name, &StepPlan::name);
  if (found == steps.end()) return std::nullopt;
  return static_cast<std::size_t>(found - steps.begin());
}

Task<bool> Turn::claim() {
  using durable::Lease;
  const std::int64_t now = state_->now_ms();
  const Lease lease =
      durable::judge_lease(row_.owner.value_or(""), row_.lease_until_ms.value_or(0), state_->owner(), now);
  if (lease == Lease::kOwn) co_return keep_lease(row_.fence);
  // Another instance may have done the work since this one found it due.
  if (lease == Lease::kTaken || (lease == Lease::kFree && row_.due_ms.value_or(kNever) > now)) co_return false;
  const EventKind kind = lease == Lease::kExpired ? EventKind::kTakeOver : EventKind::kClaim;
  row_.owner = state_->owner();
  // A failover that loses commits would make a counter repeat. Older versions add 1, so this leaves room.
  row_.fence = static_cast<std::int64_t>(random_u64() >> 2);
  may_call_ = true;
  co_await feed({kind});
  co_return true;
}

bool Turn::keep_lease(std::int64_t fence) {
  may_call_ = row_.owner == state_->owner() && row_.fence == fence;
  return may_call_;
}

Result<std::string> Turn::data_after(const Change& change) const {
  Result<std::string> changed = change(row_.data);
  if (!changed) return changed;
  const std::size_t max_bytes = std::max(state_->options().max_data_bytes, row_.data.size());
  if (Result<> checked = check_data(*changed, max_bytes); !checked) return fail(std::move(checked));
  return changed;
}

Task<bool> Turn::feed(SagaEvent event, Change change) {
  const Conditions conditions{.now = state_->now(),
                              .may_call = may_call_,
                              .jitter_seed = std::hash<std::string>()(row_.id),
                              .max_interruptions = state_->options().max_interruptions,
                              .transit = transit_};
  event.reason = fit_for_row(event.reason);
  const Applied applied = apply(definition_->plan, progress_, event, conditions);
  if (!applied.changed) co_return false;
  if (event.kind == EventKind::kDone && change) row_.data = co_await data_after(change);
  for (const Effect& effect : applied.effects) co_await carry_out(effect);
  co_return true;
}

Task<> Turn::carry_out(Effect effect) {
  if (effect.kind == Effect::Kind::kEnded) {
    co_await tell_end();
    co_return;
  }
  const StepActions& actions = definition_->steps[effect.step];
  const Action& action = effect.round == 0 ? actions.run : actions.compensate;
  CallInput input{.data = row_.data,
                  .key = {row_.id, definition_->plan.steps[effect.step].name, effect.round},
                  .attempt = progress_.steps[effect.step].attempts,
                  .reason = progress_.reason};
  if (action.call) {
    calls_.push_back({definition_, effect.step, row_.fence, std::move(input), trace_, row_.baggage});
    co_return;
  }
  const telemetry::BaggageGuard baggage(telemetry::Baggage::parse(row_.baggage).value_or(telemetry::Baggage()));
  telemetry::Span span =
      telemetry::Span::start(attempt_span_name(row_.definition, input.key), attempt_span_options(trace_));
  identify_saga(span, *definition_, row_.id);
  span.set("saga.attempt", input.attempt);
  const durable::ReceiptWatch watch(*tx_);
  Result<Change> published = co_await panic_as_error(action.command(*tx_, std::move(input))).result();
  if (!published) span.fail(published.error());
  const Change change = co_await std::move(published);
  progress_.steps[effect.step].receipt = watch.receipt();
  if (change) row_.data = co_await data_after(change);
}

Task<> Turn::tell_end() {
  const telemetry::BaggageGuard baggage(telemetry::Baggage::parse(row_.baggage).value_or(telemetry::Baggage()));
  telemetry::Span span =
      telemetry::Span::start(fmt::format("saga {} end", row_.definition), attempt_span_options(trace_));
  identify_saga(span, *definition_, row_.id);
  if (definition_->on_end) {
    auto told = definition_->on_end(*tx_, {row_.id, progress_.state, progress_.reason, row_.data});
    Result<> ended = co_await panic_as_error(std::move(told)).result();
    if (!ended) span.fail(ended.error());
    co_await std::move(ended);
  }
  telemetry::set_outcome(span, state_name(progress_.state), progress_.reason);
}

Task<> Turn::save() {
  row_.state = state_name(progress_.state);
  row_.progress = to_json(progress_);
  row_.changed_ms = state_->now_ms();
  const auto due = next_due(progress_);
  row_.due_ms = due ? std::optional(due->time_since_epoch().count()) : std::nullopt;
  if (may_call_) set_lease();
  // Calls whose runner gave up its lease stay due until another runner repeats them.
  if (!row_.owner && has_calls_under_way(definition_->plan, progress_)) row_.due_ms = 0;
  co_await save_row(*tx_, row_);
  tx_->on_commit([state = state_, saga = row_.definition, before = before_, after = progress_, due_ms = row_.due_ms] {
    state->metrics().count_changes(saga, before, after);
    state->alarm().wake_for(due_ms.value_or(kNever));
  });
  report();
}

void Turn::set_lease() {
  if (has_calls_under_way(definition_->plan, progress_)) {
    row_.lease_until_ms = state_->now_ms() + state_->options().lease.count();
  } else {
    row_.owner.reset();
    row_.lease_until_ms.reset();
  }
}

// Logs inside the transaction so that the line has its trace. A rolled-back turn is retried and logs again.
void Turn::report() const {
  if (progress_.state == before_.state) return;
  if (progress_.state == State::kStuck) {
    std::string error;
    for (const StepProgress& step : progress_.steps) {
      const bool stuck = step.state == StepState::kFailed || step.state == StepState::kCompensationFailed;
      if (stuck) error = fmt::format("{}: {}", step.name, step.error);
    }
    telemetry::Span span =
        telemetry::Span::start(fmt::format("saga {} stuck", row_.definition), attempt_span_options(trace_));
    span.fail("stuck", error);
    identify_saga(span, *definition_, row_.id);
    telemetry::set_outcome(span, state_name(progress_.state), error);
    log::error("saga is stuck and needs an operator", {{"saga", row_.definition}, {"id", row_.id}, {"error", error}});
  } else if (progress_.state == State::kCancelled) {
    log::info("saga cancelled", {{"saga", row_.definition}, {"id", row_.id}, {"reason", progress_.reason}});
  }
}

}  // namespace skerry::saga::internal
