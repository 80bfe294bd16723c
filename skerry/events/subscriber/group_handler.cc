// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/group_handler.h"

#include <algorithm>
#include <exception>
#include <utility>

#include "skerry/async/internal/request_label.h"
#include "skerry/async/panic.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/events/replay/publishing_guard.h"
#include "skerry/events/subscriber/data_fit.h"
#include "skerry/events/subscriber/plain_record.h"
#include "skerry/events/subscriber/retry.h"
#include "skerry/events/subscriber/tenure.h"
#include "skerry/events/telemetry/flow.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/resilience/backoff.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/telemetry/in_span.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::milliseconds kFirstObstaclePause{100};
constexpr std::chrono::milliseconds kMaxObstaclePause{5'000};
constexpr std::string_view kReasonDetail = "dead_reason";

// Returns nullopt for a record that a RecordHandler passes over.
Result<std::optional<CloudEvent>> event_in(const kafka::Record& record, const TopicSubscription& topic,
                                           const std::optional<Redrive>& redrive) {
  if (topic.records.handle) return topic.records.describe(record);
  const bool plain = topic.options.accept_plain_records.value_or(false) && is_plain(record);
  Result<CloudEvent> event =
      plain ? event_of_plain_record(record, topic, redrive) : decode_event(record.headers, record.value.value_or(""));
  if (!event) return fail(std::move(event));
  return *std::move(event);
}

// Stands in for the handler of an event that must become a dead letter.
ErasedHandler refusing(std::string type, bool transactional, DeadReason reason, Error error) {
  error = std::move(error).with_detail(std::string(kReasonDetail), std::string(dead_reason_name(reason)));
  const auto refuse = [](Error refusal) -> Task<> { co_await std::move(refusal); };
  return {.type = std::move(type),
          .transactional = transactional,
          .handle = [refuse, error](EventContext, sql::Transaction*) { return refuse(error); }};
}

// Transient errors, which end when the database or the broker recovers.
bool is_passing(const Error& error) {
  return error.code() == Code::kUnavailable || error.code() == Code::kResourceExhausted ||
         error.code() == Code::kDeadlineExceeded || error.code() == Code::kAborted;
}

// A conflict between transactions or an unconfirmed commit. Neither is the handler's fault, and the inbox makes it safe
// to try again.
bool is_unsettled_transaction(const Error& error) {
  return !error.detail("sqlstate").empty() && (error.code() == Code::kAborted || error.code() == Code::kUnknown);
}

// A dependency is away, overloaded, or short of disk space or the like. An event that is too large is not among these.
bool is_outage_or_shortage(const Error& error) {
  if (error.code() == Code::kUnavailable || error.detail("reason") == "OVERLOADED") return true;
  if (error.code() != Code::kResourceExhausted) return false;
  if (const auto sqlite = error.detail("sqlite"); !sqlite.empty()) return !sqlite.contains("too big");
  if (const auto sqlstate = error.detail("sqlstate"); !sqlstate.empty()) return !sqlstate.starts_with("54");
  return error.is_server_fault();
}

bool may_be_of_extended_type(const Delivery& delivery, const ErasedHandler& handler, const CloudEvent& event) {
  return !delivery.condemned && handler.schema != nullptr && event.format == handler.format &&
         !is_plain(delivery.record) && has_only_new_fields(*handler.schema, event);
}

bool is_withdrawn(const Delivery& delivery) { return delivery.tenure != nullptr && delivery.tenure->is_ending(); }

}  // namespace

GroupHandler::GroupHandler(GroupParts parts) : parts_(std::move(parts)) {
  for (const auto& [topic, subscription] : parts_.topics) {
    for (const auto& [type, handler] : subscription.handlers) {
      if (handler.handle_batch) batchers_.try_emplace({topic, type});
    }
  }
}

Task<Outcome> GroupHandler::handle(Delivery delivery) {
  Result<Step> step = co_await process(delivery).result();
  if (!step) co_return postpone(std::move(delivery), step.error());
  co_return Outcome{.delivery = std::move(delivery), .pause = step->pause, .released = std::move(step->released)};
}

Outcome GroupHandler::postpone(Delivery delivery, const Error& error) {
  ++delivery.obstacles;
  delivery.suspect = false;  // the attempt is already counted, and waiting does not add one
  if (!is_withdrawn(delivery)) {
    log::warning("an event is waiting for the database or for Kafka",
                 {{"position", position_of(delivery.record).to_string()},
                  {"group", parts_.group},
                  {"error", error.to_string()}});
  }
  const auto pause = backoff_delay({.first = kFirstObstaclePause, .max = kMaxObstaclePause}, delivery.obstacles);
  return {.delivery = std::move(delivery), .pause = pause, .released = {}};
}

const SubscribeOptions& GroupHandler::options_for(const Delivery& delivery) const {
  return parts_.topics.at(delivery.record.topic).options;
}

bool GroupHandler::holds_keys(const Delivery& delivery) const {
  return parts_.store != nullptr && delivery.record.key &&
         options_for(delivery).after_dead_letter == AfterDeadLetter::kHoldKey;
}

Task<GroupHandler::Step> GroupHandler::process(Delivery& delivery) {
  if (delivery.attempts == 0 && delivery.obstacles == 0 && delivery.waits == 0) {
    parts_.metrics->consumed.with({delivery.record.topic, parts_.group}).increment();
  }
  auto redrive = redrive_of(delivery.record);
  if (redrive && *redrive && (*redrive)->group != parts_.group) co_return done(delivery, Fate::kPassedOver);
  const std::optional<ReplayMark> mark = mark_of(delivery.record);
  const bool seen_before = mark && mark->past != ReplayMark::Past::kUnknown;
  if (redrive && *redrive && (*redrive)->action == Redrive::Action::kDiscard) {
    // Older versions wrote discards to the topic itself, where a replay finds them again.
    if (seen_before && !delivery.via) co_return done(delivery, Fate::kPassedOver);
    co_return co_await process_discard(delivery, **std::move(redrive));
  }
  const TopicSubscription& topic = parts_.topics.at(delivery.record.topic);
  // A trigger also delivers events that have no data.
  const bool needs_data = !topic.records.handle || is_plain(delivery.record);
  if (redrive && !*redrive && needs_data && is_tombstone(delivery.record)) co_return done(delivery, Fate::kPassedOver);
  Result<std::optional<CloudEvent>> event =
      redrive ? event_in(delivery.record, topic, *redrive) : fail(redrive.error());
  if (event && !*event) co_return done(delivery, Fate::kPassedOver);
  if (event && mark && !delivery.condemned) {
    const std::optional<Fate> skipped = co_await screen_replay(delivery, **event, *mark, redrive->has_value());
    if (skipped) co_return done(delivery, *skipped);
  }
  if (event) co_return co_await process_event(delivery, **std::move(event), *std::move(redrive));
  if (seen_before && !delivery.via) co_return done(delivery, Fate::kPassedOver);

  // No ordering applies to this record, so it becomes a dead letter immediately.
  delivery.condemned = Condemned{.reason = DeadReason::kNotAnEvent, .error = event.error().message()};
  co_await write_dead_letter(delivery, nullptr);
  co_return done(delivery, Fate::kDead);
}

// Notes whether a replay repeats the event. Returns its fate if no handler is to see it.
Task<std::optional<Fate>> GroupHandler::screen_replay(Delivery& delivery, CloudEvent& event, ReplayMark mark,
                                                      bool redriven) {
  const TopicSubscription& topic = parts_.topics.at(delivery.record.topic);
  const bool seen_before = mark.past != ReplayMark::Past::kUnknown;
  delivery.replay = std::move(mark.id);
  // The ordering removes a parked event that has been handled meanwhile.
  if (delivery.parked) co_return std::nullopt;
  delivery.repeated = mark.past == ReplayMark::Past::kHandled;
  if (!delivery.repeated && parts_.store != nullptr) {
    delivery.repeated = co_await Inbox::was_handled(parts_.store->database, parts_.group, event.source, event.id);
  }
  const bool has_handler = topic.records.handle || topic.handlers.contains(event.type);
  if (delivery.repeated) {
    const bool again = has_handler && topic.options.on_replay != OnReplay::kSkipHandled;
    // A redrive must go on to release its key; the inbox keeps it from the handler.
    if (!again && redriven && mark.past != ReplayMark::Past::kHandled) delivery.repeated = false;
    co_return again || !delivery.repeated ? std::nullopt : std::optional(Fate::kDuplicate);
  }
  if (!seen_before || redriven || delivery.queued || parts_.store == nullptr) co_return std::nullopt;
  // In these two cases the event is a dead letter already, and would become one again.
  if (!has_handler && topic.options.unknown_type == UnknownType::kDeadLetter) co_return Fate::kPassedOver;
  const bool held = co_await is_held_back(delivery, std::nullopt);
  co_return held ? std::optional(Fate::kPassedOver) : std::nullopt;
}

Task<GroupHandler::Step> GroupHandler::process_discard(Delivery& delivery, Redrive redrive) {
  if (parts_.store != nullptr) {
    co_await parts_.store->database.transaction([&](sql::Transaction& tx) {
      std::string key = delivery.record.key.value_or("");
      if (redrive.died.offset == kAllLettersOfKey) {
        return parts_.store->held_keys.release_all(tx, redrive.died.topic, std::move(key));
      }
      return parts_.store->held_keys.release(tx, std::move(key), redrive.died);
    });
  }
  co_return done(delivery, Fate::kPassedOver);
}

Task<GroupHandler::Step> GroupHandler::process_event(Delivery& delivery, CloudEvent event,
                                                     std::optional<Redrive> redrive) {
  const SubscribeOptions& options = options_for(delivery);
  const ErasedHandler handler = co_await handler_for(delivery, event.type, redrive);
  const bool redriven = redrive.has_value();
  bool allows_new_fields = parts_.topics.at(delivery.record.topic).types_allowing_new_fields.contains(handler.type);
  if (!allows_new_fields && parts_.is_of_extended_type && may_be_of_extended_type(delivery, handler, event)) {
    allows_new_fields = co_await parts_.is_of_extended_type(handler.schema, &delivery.record, &event);
  }
  Handling handling({.group = parts_.group,
                     .store = parts_.store,
                     .options = options,
                     .handler = handler,
                     .delivery = delivery,
                     .allows_new_fields = allows_new_fields},
                    std::move(event), std::move(redrive));
  std::optional<Step> step;
  if (!delivery.condemned) step = co_await attempt(delivery, handling);
  if (step && step->pause) co_return *std::move(step);
  if (!step) {
    // If this write fails, only the write is retried, not the handler.
    co_await write_dead_letter(delivery, &handling);
    step = done(delivery, Fate::kDead, co_await handling.take_released());
  } else {
    const bool ran = handling.fate() == Fate::kHandled || handling.fate() == Fate::kReplayed;
    if (redriven ? is_held_copy(delivery.record) : ran && !delivery.replay.empty()) co_await resolve_letter(delivery);
  }
  if (redriven && holds_keys(delivery) && redrives_rest(delivery.record)) {
    // A busy key gets new letters while its redrive is under way. They run ahead of the key's new events, so it ends.
    GroupStore& store = *parts_.store;
    step->released = co_await store.held_keys.first_copy(store.database, delivery.record.topic, *delivery.record.key);
  }
  co_return *std::move(step);
}

// A redriven event waits only for the earlier letters of its key, and any other event for all of them.
Task<bool> GroupHandler::is_held_back(Delivery& delivery, std::optional<Redrive> redrive) {
  if (!holds_keys(delivery)) co_return false;
  GroupStore& store = *parts_.store;
  const std::string& key = *delivery.record.key;
  if (redrive) co_return co_await store.held_keys.has_earlier(store.database, key, redrive->died);
  co_return co_await store.held_keys.is_held(store.database, delivery.record.topic, key);
}

// The event was handled without a redrive of its own letter. If this fails, redriving that letter does no harm.
// A letter stays if no inbox knows its event: the handler took it for a repeat, and may have left out part of its work.
Task<> GroupHandler::resolve_letter(Delivery& delivery) {
  Result<> resolved;
  if (is_held_copy(delivery.record)) {
    resolved = co_await parts_.bury(event_resolution(delivery.record, parts_.group, "redriven")).result();
  } else if (const auto mark = mark_of(delivery.record);
             parts_.resolve_replayed && mark && mark->past != ReplayMark::Past::kHandled) {
    const bool held = co_await is_held_back(delivery, std::nullopt);
    if (!held) resolved = co_await parts_.resolve_replayed(delivery.record, delivery.replay).result();
  }
  if (resolved) co_return;
  log::warning("an event was handled, but its dead letter could not be resolved; discard the letter",
               {{"position", position_of(delivery.record).to_string()},
                {"group", parts_.group},
                {"error", resolved.error().to_string()}});
}

Task<ErasedHandler> GroupHandler::handler_for(Delivery& delivery, std::string type, std::optional<Redrive> redrive) {
  const TopicSubscription& topic = parts_.topics.at(delivery.record.topic);
  const bool stored = parts_.store != nullptr;
  if (!delivery.repeated && holds_keys(delivery)) {
    const bool held = co_await is_held_back(delivery, std::move(redrive));
    if (held) {
      co_return refusing(type, stored, DeadReason::kHeld,
                         Error::failed_precondition("an earlier event with the same key is a dead letter"));
    }
  }
  if (topic.records.handle) {
    co_return ErasedHandler{.type = std::move(type), .handle = [&topic, &delivery](EventContext, sql::Transaction*) {
                              return topic.records.handle(delivery.record);
                            }};
  }
  if (const auto found = topic.handlers.find(type); found != topic.handlers.end()) co_return found->second;
  if (topic.options.unknown_type == UnknownType::kIgnore) co_return ignoring_handler(type, stored);
  co_return refusing(type, stored, DeadReason::kUnknownType,
                     Error::unimplemented("the group \"{}\" has no handler for {}", parts_.group, type));
}

// Runs one attempt in its own span. Returns the next step, or nullopt if the delivery must become a dead letter.
Task<std::optional<GroupHandler::Step>> GroupHandler::attempt(Delivery& delivery, Handling& handling) {
  const skerry::internal::RequestLabel label("event", &handling.position().topic);
  telemetry::Span span = start_process_span(handling);
  FlowGuard flow(handling.event());
  std::optional<PublishingGuard> silence;
  if (delivery.repeated && handling.options().on_replay == OnReplay::kHandleAgain) silence.emplace();
  const Moment started = steady_now();
  auto run = co_await run_in_turn(delivery, handling, span).result();
  delivery.was_slowed_by_conflicts = handling.was_slowed_by_conflicts(started);
  describe_process(span, handling);
  if (!run) span.fail(run.error());
  std::optional<Failure> failure = co_await std::move(run);
  if (!failure) {
    co_await handling.forget_attempts();
    Fate fate = handling.fate();
    if (handling.is_late()) fate = co_await settle_late(delivery);
    span.set(kOutcomeAttribute, fate_name(fate));
    if (handling.gave_up_gap()) parts_.metrics->gaps.with({delivery.record.topic, parts_.group}).increment();
    co_return done(delivery, fate, co_await handling.take_released());
  }
  span.fail(failure->error);
  if (!failure->at_once && is_outage_or_shortage(failure->error)) {
    const Moment now = steady_now();
    if (!delivery.unavailable_since) delivery.unavailable_since = now;
    const auto waited = std::chrono::floor<std::chrono::milliseconds>(now - *delivery.unavailable_since);
    if (waited < handling.options().retry.unavailable_timeout) {
      co_return co_await wait_for_dependency(delivery, std::move(failure->error));
    }
  }
  delivery.attempts = handling.counted_attempt() - (handling.was_bystander() ? 1 : 0);
  const auto pause = co_await after_failure(delivery, *std::move(failure));
  if (pause) co_return Step{.pause = pause, .released = {}};
  span.set(kOutcomeAttribute, fate_name(Fate::kDead));
  co_return std::nullopt;
}

// An event whose last attempt was interrupted runs alone, so that the next crash is charged to the right one. Its
// attempt is counted only when its turn has come.
Task<std::optional<GroupHandler::Failure>> GroupHandler::run_in_turn(Delivery& delivery, Handling& handling,
                                                                     telemetry::Span& span) {
  Semaphore& permits = *parts_.permits;
  const bool must_wait = !permits.try_acquire();
  if (must_wait) co_await permits.acquire();
  std::size_t taken = 1;
  const Defer give_back([&] { permits.release(taken); });
  if (must_wait && is_withdrawn(delivery)) co_await Error::aborted("the partition is being revoked");
  if (!co_await handling.begin()) co_return std::nullopt;
  if (handling.must_run_alone()) {
    permits.release(std::exchange(taken, 0));
    co_await permits.acquire(kAllHandlerPermits);
    taken = kAllHandlerPermits;
    if (is_withdrawn(delivery)) co_await Error::aborted("the partition is being revoked");
    co_await handling.begin_alone();
    log::warning("an event runs alone because its last attempt was interrupted",
                 {{"position", handling.position().to_string()}, {"group", parts_.group}});
  }
  std::optional<Failure> failure = co_await run_handler(handling, span);
  // The end must be on record before an event that runs alone can end the process.
  if (failure && !failure->at_once && parts_.store != nullptr && delivery.suspect) {
    const std::int32_t refund = handling.was_bystander() ? -1 : 0;
    (void)co_await parts_.store->attempts.end(parts_.store->database, handling.position(), refund).result();
  }
  co_return failure;
}

// Returns the attempt's failure, if any. The task itself fails if the event must wait for the database or for Kafka.
Task<std::optional<GroupHandler::Failure>> GroupHandler::run_handler(Handling& handling, telemetry::Span& span) {
  const SubscribeOptions& options = handling.options();
  if (handling.counted_attempt() > options.retry.max_attempts && !handling.was_bystander()) {
    co_return Failure{.error = Error::unknown("the process exited while handling the event"), .at_once = true};
  }
  const auto started = steady_now();
  std::optional<Failure> failure;
  try {
    Task<> running = handling.can_join_batch()
                         ? batchers_.at({handling.position().topic, handling.event().type}).run(handling)
                         : with_timeout(options.handler_limit, handling.run());
    Result<> ended = co_await std::move(running).result();
    if (!ended && ended.error().code() == Code::kDeadlineExceeded && steady_now() - started >= options.handler_limit)
      ended = fail(Error(ended.error())
                       .annotate(fmt::format("the handler_limit of {} ms has passed", options.handler_limit.count())));
    if (!ended) failure = Failure{.error = std::move(ended).error(), .of_handler = handling.in_handler()};
  } catch (...) {
    const auto caught = std::current_exception();
    telemetry::internal::record_last_panic(span, caught, span.name());
    failure = Failure{.error = Error::internal("panic: {}", panic_message(caught))};
  }
  const std::string_view error_type = failure ? code_name(failure->error.code()) : std::string_view();
  parts_.metrics->process_duration.with({handling.position().topic, parts_.group, error_type})
      .observe(steady_now() - started);
  if (!failure) co_return std::nullopt;
  if (is_unsettled_transaction(failure->error) || (!failure->of_handler && is_passing(failure->error))) {
    co_await std::move(failure->error);
  }
  co_return classified(*std::move(failure), options);
}

// Decides whether the failure is worth a retry.
GroupHandler::Failure GroupHandler::classified(Failure failure, const SubscribeOptions& options) const {
  if (const auto reason = parse_dead_reason(failure.error.detail(kReasonDetail))) {
    failure.reason = *reason;
  } else if (!failure.error.detail(kUndecodableDetail).empty()) {
    failure.reason = DeadReason::kNotAnEvent;
  } else if (std::ranges::find(options.retry.permanent, failure.error.code()) != options.retry.permanent.end()) {
    failure.reason = DeadReason::kPermanent;
  }
  failure.at_once = failure.reason != DeadReason::kFailed;
  return failure;
}

// Schedules a retry that does not use up an attempt.
Task<GroupHandler::Step> GroupHandler::wait_for_dependency(Delivery& delivery, Error error) {
  const RecordPosition position = position_of(delivery.record);
  if (parts_.store != nullptr && delivery.suspect) {
    (void)co_await parts_.store->attempts.end(parts_.store->database, position, -1);
  }
  ++delivery.waits;
  log::warning("an event is waiting for an unavailable dependency",
               {{"position", position.to_string()}, {"group", parts_.group}, {"error", error.to_string()}});
  parts_.metrics->retries.with({delivery.record.topic, parts_.group}).increment();
  const RetryPolicy& retry = options_for(delivery).retry;
  std::chrono::nanoseconds delay = to_policy(retry).delay_after(delivery.waits);
  const bool is_trigger = parts_.topics.at(delivery.record.topic).records.handle != nullptr;
  if (is_trigger) delay = std::max(delay, retry_after(error).value_or(delay));
  co_return Step{.pause = delay, .released = {}};
}

// Counts the failure. Returns the delay before the next attempt, or nullopt if the delivery must become a dead letter.
Task<std::optional<std::chrono::nanoseconds>> GroupHandler::after_failure(Delivery& delivery, Failure failure) {
  const skerry::RetryPolicy retry = to_policy(options_for(delivery).retry);
  const bool to_count = parts_.store != nullptr && !delivery.suspect && !failure.at_once;
  if (to_count) {
    auto counted =
        co_await parts_.store->attempts.end(parts_.store->database, position_of(delivery.record), 1).result();
    if (counted) delivery.attempts = std::max(delivery.attempts, *counted);
  }
  const bool last = failure.at_once || !retry.has_attempts_left(delivery.attempts);
  const std::string position = position_of(delivery.record).to_string();
  const std::string error = failure.error.to_string();
  log::warning(last ? "an event could not be handled" : "an event could not be handled; retrying",
               {{"position", position}, {"group", parts_.group}, {"attempt", delivery.attempts}, {"error", error}});
  if (last) {
    delivery.condemned = Condemned{.reason = failure.reason, .error = error};
    co_return std::nullopt;
  }
  parts_.metrics->retries.with({delivery.record.topic, parts_.group}).increment();
  const std::chrono::nanoseconds delay = retry.delay_after(delivery.attempts);
  co_return std::max(delay, retry_after(failure.error).value_or(delay));
}

// Condemns only a copy of the delivery, because an ordinary death would move the aggregate back and could hold its key.
Task<Fate> GroupHandler::settle_late(Delivery delivery) {
  delivery.condemned = Condemned{
      .reason = DeadReason::kPermanent,
      .error = "later versions were handled without this event; redrive it to handle it out of order, or discard it"};
  co_await write_dead_letter(delivery, nullptr);
  co_return Fate::kDead;
}

Task<> GroupHandler::write_dead_letter(Delivery& delivery, Handling* handling) {
  // An event that fails only when it is replayed must not stop the new events of its key.
  const bool hold_key = !delivery.repeated && handling != nullptr && holds_keys(delivery);
  const DeathCertificate death{.reason = delivery.condemned->reason,
                               .error = delivery.condemned->error,
                               .attempts = delivery.attempts + delivery.waits,
                               .position = position_of(delivery.record),
                               .timestamp = delivery.record.timestamp,
                               .group = parts_.group,
                               .died_at = system_now(),
                               .key_held = hold_key};
  co_await parts_.bury(bury(delivery.record, death));
  std::optional<kafka::Record> copy;
  if (hold_key && death.reason == DeadReason::kHeld) copy = held_copy(delivery.record, death);
  if (handling != nullptr) co_await handling->record_death(hold_key, std::move(copy));
  log::warning("an event became a dead letter; list it with `skerry ctl dlq list`",
               {{"position", death.position.to_string()},
                {"group", parts_.group},
                {"reason", dead_reason_name(death.reason)},
                {"error", death.error}});
  parts_.metrics->dead_letters.with({delivery.record.topic, parts_.group, dead_reason_name(death.reason)}).increment();
}

GroupHandler::Step GroupHandler::done(const Delivery& delivery, Fate fate, std::optional<kafka::Record> released) {
  parts_.metrics->handled.with({delivery.record.topic, parts_.group, fate_name(fate)}).increment();
  return {.pause = {}, .released = std::move(released)};
}

}  // namespace skerry::events::internal
