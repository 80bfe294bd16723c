// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/internal/untyped_queue.h"

#include <algorithm>
#include <cctype>

#include "skerry/async/race.h"
#include "skerry/base/ids.h"
#include "skerry/base/json.h"
#include "skerry/base/utf8.h"
#include "skerry/queue/outbox/task_relay.h"
#include "skerry/queue/worker/queue_worker.h"
#include "skerry/queue/worker/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {
namespace {

bool is_queue_name(std::string_view name) {
  const auto allowed = [](unsigned char c) { return std::isalnum(c) != 0 || c == '.' || c == '_' || c == '-'; };
  return !name.empty() && name.size() <= kMaxNameBytes && std::ranges::all_of(name, allowed);
}

// The queue that has a lane of this name besides its own, as "email" has "email.high".
std::optional<std::string_view> owner_of_lane(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return std::nullopt;
  const std::string_view suffix = name.substr(dot);
  if (suffix != kDeadLane.suffix && std::ranges::count(kConsumedLanes, suffix, &Lane::suffix) == 0) return std::nullopt;
  return name.substr(0, dot);
}

// Not for the calls on dead tasks, with which an operator empties such a queue.
Result<> refuse_shared_lane(const std::string& name) {
  const std::optional<std::string_view> other = owner_of_lane(name);
  if (!other) return {};
  return fail(Error::invalid_argument("the queue name {} belongs to a part of the queue {}, which would share its "
                                      "tasks; rename it, for example to {}-{}, and keep its tasks with renamed_from",
                                      name, *other, *other, name.substr(other->size() + 1))
                  .as_server_fault());
}

// A broker's errors name its hosts and queues, and are never the fault of a service's client.
Task<> as_broker_call(Task<> call) {
  Result<> done = co_await call.result();
  if (!done) co_await std::move(done).error().as_server_fault();
}

}  // namespace

UntypedQueue::UntypedQueue(std::shared_ptr<Broker> broker, std::string name, const QueueOptions& options)
    : broker_(std::move(broker)),
      name_(std::move(name)),
      span_name_("send " + name_),
      max_task_bytes_(options.max_task_bytes) {
  if (!broker_) {
    usable_ = fail(Error::failed_precondition("queue {} has no broker", name_).as_server_fault());
  } else if (!is_queue_name(name_)) {
    usable_ = fail(Error::invalid_argument("invalid queue name \"{}\": use 1 to {} letters, digits, '.', '_' or '-'",
                                           name_, kMaxNameBytes)
                       .with_private_message());
  } else if (const std::string& former = options.renamed_from;
             !former.empty() && (!is_queue_name(former) || former == name_ || owner_of_lane(former) == name_)) {
    usable_ = fail(Error::invalid_argument("queue {}: renamed_from must name another queue", name_).as_server_fault());
  } else if (max_task_bytes_ > kMaxJsonBytes) {
    usable_ = fail(
        Error::invalid_argument("queue {}: max_task_bytes must be at most {}", name_, kMaxJsonBytes).as_server_fault());
  } else {
    storage_ = broker_->storage(name_, options);
    if (!options.renamed_from.empty()) former_storage_ = broker_->storage(options.renamed_from, options);
    if (options.database != nullptr) outbox_ = std::make_unique<TaskOutbox>(name_, options);
  }
}

UntypedQueue::~UntypedQueue() = default;

Task<std::string> UntypedQueue::push(std::string body, const char* content_type, PushOptions options,
                                     sql::Transaction* tx) {
  co_await usable_;
  co_await refuse_shared_lane(name_);
  if (body.size() > max_task_bytes_) {
    co_return Error::invalid_argument(
        "the task has {} bytes, more than {}: store the data elsewhere and push its key, or raise max_task_bytes",
        body.size(), max_task_bytes_);
  }
  // No worker could decode such a task.
  if (std::string_view(content_type) == "application/json" && !is_utf8(body))
    co_return Error::invalid_argument("the task contains invalid UTF-8: encode binary data, for example as base64");
  if (options.id.size() > kMaxNameBytes)
    co_return Error::invalid_argument("the task id exceeds {} bytes", kMaxNameBytes);
  if (options.delay > kMaxDelay) co_return Error::invalid_argument("the delay exceeds {} days", kMaxDelay.count());
  if (options.unique_key.size() > kMaxNameBytes || !is_utf8(options.unique_key))
    co_return Error::invalid_argument("the unique key must be UTF-8 of at most {} bytes", kMaxNameBytes);
  if (options.unique_timeout.count() <= 0 || options.unique_timeout > kMaxDelay)
    co_return Error::invalid_argument("unique_timeout must be positive and at most {} days", kMaxDelay.count());

  std::string id = options.id.empty() ? time_ordered_id() : std::move(options.id);
  telemetry::Span span =
      telemetry::Span::start(telemetry::SpanName::outliving(span_name_), {.kind = telemetry::SpanKind::kProducer});
  describe_span(span, "send", *storage_, id);
  Envelope task{
      .id = std::move(id), .body = std::move(body), .content_type = content_type, .priority = options.priority};
  if (span.context().valid()) task.traceparent = telemetry::format_traceparent(span.context());
  task.tracestate = span.context().state.header();
  task.baggage = telemetry::current_baggage().header();
  task.unique_key = std::move(options.unique_key);
  if (options.delay.count() > 0) task.due = due_after(current_time(), options.delay);
  Result<std::string> stored = co_await store(std::move(task), options.unique_timeout, tx).result();
  if (stored) co_return *std::move(stored);
  span.fail(stored.error());
  co_return std::move(stored).error().as_server_fault();
}

Task<std::string> UntypedQueue::store(Envelope task, std::chrono::milliseconds unique_timeout, sql::Transaction* tx) {
  if (tx == nullptr && task.unique_key.empty()) {
    std::string id = task.id;
    co_await storage_->add(std::move(task));
    co_return id;
  }
  co_await check_outbox();
  if (tx != nullptr) co_return co_await outbox_->add(*tx, std::move(task), unique_timeout);
  co_return co_await outbox_->add_alone(std::move(task), unique_timeout);
}

Result<> UntypedQueue::check_outbox() const {
  if (!usable_ || outbox_) return usable_;
  return fail(
      Error::failed_precondition(
          "queue {} needs a database for transactions and unique keys: create it with {{.database = &db}}", name_)
          .as_server_fault());
}

Task<> UntypedQueue::open() {
  co_await check_outbox();
  co_await outbox_->open();
}

Task<> UntypedQueue::relay() {
  co_await open();
  TaskRelay sender(*outbox_, *storage_);
  co_await sender.run();
}

Task<> UntypedQueue::work(UntypedHandler handler, WorkOptions options) {
  co_await usable_;
  co_await refuse_shared_lane(name_);
  if (options.concurrency < 1 || options.concurrency > kMaxConcurrency) {
    co_await Error::invalid_argument("concurrency must be between 1 and {}", kMaxConcurrency);
  }
  if (options.max_attempts < 1 || options.attempt_timeout.count() <= 0) {
    co_await Error::invalid_argument("max_attempts and attempt_timeout must be positive");
  }
  if (options.drain_timeout > kMaxDrainTimeout) {
    co_await Error::invalid_argument("drain_timeout must be at most {} s", kMaxDrainTimeout.count());
  }
  if (options.hold_timeout.count() <= 0) co_await Error::invalid_argument("hold_timeout must be positive");
  QueueWorker worker(*storage_, outbox_.get(), std::move(handler), options);
  if (!former_storage_) co_return co_await worker.run();
  QueueWorker mover(*former_storage_, *storage_, options);
  co_await race(worker.run(), mover.run());
}

Task<std::vector<DeadTask>> UntypedQueue::dead_tasks(std::size_t limit) {
  std::vector<DeadTask> found;
  co_await visit_dead(limit, [&found](DeadTask task) { found.push_back(std::move(task)); });
  co_return found;
}

Task<> UntypedQueue::visit_dead(std::size_t limit, std::function<void(DeadTask)> visit) {
  co_await usable_;
  co_await as_broker_call(
      storage_->sweep_dead(std::min(limit, kMaxDeadTasks), [&](Envelope task) -> Task<Storage::Verdict> {
        visit({std::move(task.id), std::move(task.body), task.attempts, std::move(task.error),
               std::move(task.content_type), std::move(task.traceparent)});
        co_return Storage::Verdict{};
      }));
}

Task<> UntypedQueue::take_dead_into(std::vector<std::string>& taken, std::optional<std::vector<std::string>> ids,
                                    bool redrive, std::size_t limit) {
  co_await usable_;
  if (ids && ids->empty()) co_return;
  if (ids) std::ranges::sort(*ids);
  co_await as_broker_call(storage_->sweep_dead(kMaxDeadTasks, [&](Envelope task) -> Task<Storage::Verdict> {
    if (ids && !std::ranges::binary_search(*ids, task.id)) co_return Storage::Verdict{};
    std::string id = task.id;
    if (redrive) {
      task.attempts = task.excused = 0;
      task.excused_delay = {};
      task.isolated = false;
      task.error.clear();
      const Lane lane = route(task, current_time());
      co_await storage_->put(lane, std::move(task));
    }
    taken.push_back(std::move(id));
    co_return Storage::Verdict{.remove = true, .last = taken.size() >= limit};
  }));
}

Task<std::size_t> UntypedQueue::take_dead(std::optional<std::vector<std::string>> ids, bool redrive) {
  std::vector<std::string> taken;
  co_await take_dead_into(taken, std::move(ids), redrive);
  co_return taken.size();
}

Task<> UntypedQueue::remove_dead(std::string id, bool redrive) {
  std::vector<std::string> taken;
  co_await take_dead_into(taken, std::vector<std::string>(1, id), redrive, 1);
  if (taken.empty()) co_await Error::not_found("queue {} has no dead task {}", name_, id);
}

Task<std::size_t> UntypedQueue::redrive_all() { return take_dead(std::nullopt, true); }

Task<std::size_t> UntypedQueue::discard_all() { return take_dead(std::nullopt, false); }

}  // namespace skerry::queue::internal
