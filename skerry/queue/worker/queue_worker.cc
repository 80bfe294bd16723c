// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/worker/queue_worker.h"

#include "skerry/async/internal/gate.h"
#include "skerry/async/internal/request_label.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/base/internal/simulated_work.h"
#include "skerry/durable/internal/agenda.h"
#include "skerry/queue/outbox/task_outbox.h"
#include "skerry/queue/worker/decisions.h"
#include "skerry/queue/worker/span.h"
#include "skerry/telemetry/in_span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {
namespace {

// Unlike the plain wait, it tells a race which side has won.
Task<bool> false_when_set(Event& event) {
  co_await event.wait();
  co_return false;
}

}  // namespace

QueueWorker::QueueWorker(Storage& storage, TaskOutbox* outbox, UntypedHandler handler, WorkOptions options)
    : storage_(storage),
      outbox_(outbox),
      handler_(std::move(handler)),
      options_(options),
      span_name_("process " + storage.queue()),
      subscription_(storage.subscribe(options)),
      slots_(options.concurrency) {
  if (handler_) skerry::internal::offer_work("worker", span_name_);
  telemetry::Metrics& metrics = telemetry::current().metrics();
  const std::string_view name = storage.queue();
  const auto attempts =
      metrics.counters("skerry_queue_attempts_total", "Attempts to handle a task, by outcome", {"queue", "outcome"});
  succeeded_ = attempts.with({name, "succeeded"});
  retried_ = attempts.with({name, "retried"});
  set_aside_ = attempts.with({name, "dead"});
  running_ = metrics.gauge("skerry_queue_running_tasks", "Tasks whose handler is running", {{"queue", name}});
  duration_ = metrics.histogram("skerry_queue_attempt_duration_seconds", "Duration of one attempt to handle a task",
                                {{"queue", name}}, telemetry::exponential_buckets(0.001, 4, 11));
}

QueueWorker::QueueWorker(Storage& storage, Storage& successor, WorkOptions options)
    : QueueWorker(storage, nullptr, nullptr, options) {
  destination_ = &successor;
}

// Cancellation only requests the stop, so that running handlers get their drain_timeout.
Task<> QueueWorker::run() {
  return race(skerry::internal::set_on_cancellation(&stopping_),
              shielded(std::chrono::nanoseconds::max(), run_until_stopped()));
}

Task<> QueueWorker::run_until_stopped() {
  for (Reconnection reconnection(kBrokerBackoff); !stopping_.is_set();) {
    const auto began = steady_now();
    const Result<> worked = co_await work_and_drain().result();
    (void)co_await with_timeout(kHandBackTimeout, subscription_->release()).result();
    if (worked) continue;
    const auto pause = reconnection.pause_after(worked.error().code(), steady_now() - began, random_fraction());
    if (!pause) co_return co_await worked;
    log::warning("queue worker lost its broker and will retry",
                 {{"queue", storage_.queue()}, {"error", worked.error().to_string()}});
    (void)co_await with_timeout(*pause, stopping_.wait()).result();
  }
}

Task<> QueueWorker::work_and_drain() {
  draining_.reset();
  drain_expired_.reset();
  Result<> delivered;
  (void)co_await with_scope([&](Scope& scope) -> Task<> {
    const Subscription::Start start = [this, &scope](std::unique_ptr<Lease> lease) {
      leases_.add(1);
      scope.go([this](std::unique_ptr<Lease> own) { return handle(std::move(own)); }, std::move(lease));
    };
    delivered = co_await race(subscription_->deliver(start), stopping_.wait()).result();
    draining_.set();
    const auto deadline = steady_now() + options_.drain_timeout;
    (void)co_await with_timeout(kHandBackTimeout, subscription_->stop_delivery(start)).result();
    (void)co_await with_deadline(deadline, leases_.wait()).result();
    drain_expired_.set();
    (void)co_await with_timeout(kHandBackTimeout, leases_.wait()).result();
    scope.cancel();
  }).result();
  co_await std::move(delivered);
}

Task<> QueueWorker::handle(std::unique_ptr<Lease> lease) {
  const Defer done([this] { leases_.done(); });
  const durable::WorkInHand keeps_awake;
  Envelope& task = lease->task;
  if (task.id.empty()) task.id = time_ordered_id();
  // A copy can arrive before its original is removed. If it crashed the process then, the original would come back
  // without the attempt being counted, and so on forever.
  if (const auto found = moves_.find(task.id); found != moves_.end()) {
    const std::shared_ptr<Event> moved = found->second;
    co_await moved->wait();
  }
  if (!handler_) co_return co_await move_to(lease->lane, *lease);
  const FirstStep step = first_step(lease->lane, lease->interrupted);
  if (step == FirstStep::kHold) co_return co_await hold(*lease);
  if (step == FirstStep::kCountInterruption) {
    co_return co_await retry_or_set_aside(*lease, Error::aborted("the worker crashed or lost its connection"));
  }
  const Result<bool> completed = co_await race(attempt(*lease), false_when_set(drain_expired_)).result();
  if (!completed) co_return co_await retry_or_set_aside(*lease, completed.error());
  // Returning the original would mark it as interrupted, and cost the task an attempt.
  if (!*completed) co_return co_await move_to(lease->lane, *lease);
  succeeded_.increment();
  if (!task.unique_key.empty()) co_await release_key(*lease);
  lease->succeeded = true;
  co_await lease->finish();
}

Task<> QueueWorker::hold(Lease& lease) {
  recall_retry(lease.task, lease.lane, current_time());
  auto left = remaining_hold(lease.task, lease.lane, current_time());
  if (storage_.spans_machines()) left = std::max(left, least_hold(lease.task, lease.lane));
  (void)co_await with_timeout(std::min(left, options_.hold_timeout), draining_.wait()).result();
  if (!draining_.is_set()) co_await move_to(route(lease.task, current_time()), lease);
}

Task<bool> QueueWorker::attempt(Lease& lease) {
  co_await lease.record_start();
  co_await slots_.acquire();
  const Defer release([this] { slots_.release(); });
  if (draining_.is_set() || !lease.is_held()) co_return false;
  running_.add(1);
  const Defer measure([this, began = steady_now()] {
    running_.subtract(1);
    duration_.observe(steady_now() - began);
  });
  co_await call_handler(lease.task);
  co_return true;
}

Task<> QueueWorker::call_handler(Envelope& task) {
  const skerry::internal::RequestLabel label("task", &storage_.queue());
  const auto parent = telemetry::parse_trace_headers(task.traceparent, task.tracestate);
  const telemetry::BaggageGuard baggage(telemetry::Baggage::parse(task.baggage).value_or(telemetry::Baggage()));
  telemetry::Span span = telemetry::Span::start(telemetry::SpanName::outliving(span_name_),
                                                {.kind = telemetry::SpanKind::kConsumer,
                                                 .parent = parent.value_or(telemetry::SpanContext()),
                                                 .new_trace = !parent});
  describe_span(span, "process", storage_, task.id);
  span.set("skerry.queue.attempt", task.failures() + 1);
  Result<> handled;
  try {
    const Attempt this_attempt{task.id, task.failures() + 1};
    handled = co_await with_timeout(options_.attempt_timeout, handler_(task.body, this_attempt)).result();
    if (!handled) span.fail(handled.error());
  } catch (...) {
    telemetry::internal::record_last_panic(span, std::current_exception(), span_name_);
    handled = fail(Error::internal("panic: {}", panic_message(std::current_exception())));
  }
  co_await std::move(handled);
}

Task<> QueueWorker::retry_or_set_aside(Lease& lease, Error error) {
  Envelope& task = lease.task;
  const FailedAttempt failed{std::move(error), lease.lane, lease.interrupted};
  const Lane next = route_after_failure(task, failed, options_, current_time(), random_fraction());
  const bool dead = next == kDeadLane;
  (dead ? set_aside_ : retried_).increment();
  log::write(dead ? telemetry::LogLevel::kError : telemetry::LogLevel::kWarning,
             dead ? "task set aside" : "task failed and will be retried",
             {{"queue", storage_.queue()}, {"task", task.id}, {"attempts", task.attempts}, {"error", task.error}});
  if (dead && !task.unique_key.empty()) co_await release_key(lease);
  co_await move_to(next, lease);
}

Task<> QueueWorker::release_key(Lease& lease) {
  const std::string key = std::exchange(lease.task.unique_key, {});
  if (outbox_ == nullptr) {
    log::warning("a task's unique key stays taken until it expires; give the worker's queue the pusher's database",
                 {{"queue", storage_.queue()}, {"task", lease.task.id}});
    co_return;
  }
  for (Backoff backoff(kBrokerBackoff); lease.is_held();) {
    const Result<> released = co_await outbox_->release_key(key, lease.task.id).result();
    if (released) co_return;
    log::warning("a task's unique key could not be released; retrying",
                 {{"queue", storage_.queue()}, {"task", lease.task.id}, {"error", released.error().to_string()}});
    co_await sleep(backoff.next());
  }
}

Task<> QueueWorker::move_to(Lane lane, Lease& lease) {
  const auto entry = moves_.emplace(lease.task.id, std::make_shared<Event>());
  const Defer moved([&] {
    entry->second->set();
    moves_.erase(entry);
  });
  for (Backoff backoff(kBrokerBackoff);;) {
    if (!lease.is_held()) co_return;
    const Result<> stored = co_await destination_->put(lane, lease.task).result();
    if (stored) break;
    log::warning("task could not be moved; retrying",
                 {{"to", destination_->name_of(lane)}, {"task", lease.task.id}, {"error", stored.error().to_string()}});
    co_await sleep(backoff.next());
  }
  co_await lease.finish();
  (void)co_await lease.record_finish().result();
}

}  // namespace skerry::queue::internal
