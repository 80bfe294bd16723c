// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/outbox/task_relay.h"

#include "skerry/async/internal/gate.h"
#include "skerry/async/internal/other_workers.h"
#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {
namespace {

constexpr int kMaxBatchTasks = 32;
// The rows of a relay that has crashed wait this long.
constexpr std::chrono::seconds kClaimTimeout{15};
// Finds the rows of other processes, and those that are due for another try.
constexpr std::chrono::seconds kOutboxPollInterval{1};
constexpr std::chrono::seconds kMaintenanceInterval{5};
constexpr BackoffPolicy kResendBackoff{.first = std::chrono::milliseconds(500), .max = std::chrono::seconds(30)};

}  // namespace

Task<> TaskRelay::run() {
  Task<> relaying = race(with_scope([this](Scope& scope) { return claim_batches(scope); }), limit_stopping());
  return race(skerry::internal::set_on_cancellation(&stopping_), maintain(), outbox_.keep_on_agenda(),
              shielded(std::chrono::nanoseconds::max(), std::move(relaying)));
}

Task<> TaskRelay::limit_stopping() {
  co_await stopping_.wait();
  outbox_.alarm().wake();
  co_await sleep(kHandBackTimeout);
}

Task<> TaskRelay::maintain() {
  telemetry::Metrics& metrics = telemetry::current().metrics();
  const std::string_view name = storage_.queue();
  const telemetry::Gauge tasks = metrics.gauge("skerry_queue_outbox_tasks",
                                               "Committed tasks that the broker does not have yet", {{"queue", name}});
  const auto show_age = [&metrics](std::string_view queue, std::chrono::duration<double> age) {
    metrics.gauge("skerry_queue_outbox_oldest_seconds", "Age of the oldest task in the outbox", {{"queue", queue}})
        .set(age.count());
  };
  std::map<std::string, std::chrono::milliseconds> others;
  for (skerry::internal::RetentionClock expiry;;) {
    const Result<TaskOutbox::Backlog> backlog = co_await outbox_.measure().result();
    if (backlog) {
      tasks.set(static_cast<double>(backlog->tasks));
      show_age(name, backlog->oldest_age);
      for (const auto& [queue, age] : others) {
        if (!backlog->other_queues.contains(queue)) show_age(queue, {});
      }
      others = backlog->other_queues;
      for (const auto& [queue, age] : others) show_age(queue, age);
    }
    Result<> tidied = co_await outbox_.remove_expired_keys(expiry).result();
    if (tidied) tidied = co_await outbox_.shorten_claims(kClaimTimeout).result();
    if (tidied) tidied = co_await outbox_.adopt_former_rows().result();
    if (!backlog || !tidied) warn_of_database(backlog ? tidied.error() : backlog.error());
    co_await skerry::internal::pause_between_rounds(kMaintenanceInterval);
  }
}

Task<> TaskRelay::claim_batches(Scope& scope) {
  const durable::AlarmOptions options{kOutboxPollInterval, std::bind_front(&TaskRelay::warn_of_database, this)};
  co_await outbox_.alarm().run(options, [&]() -> Task<durable::NextLook> {
    co_await batches_.acquire();
    const bool is_last = stopping_.is_set();
    Result<Batch> batch = co_await claim().result();
    if (!batch) warn_of_database(batch.error());
    const bool has_more = batch && std::ssize(*batch) == kMaxBatchTasks;
    scope.go([this](Batch own) { return relay_batch(std::move(own)); }, std::move(batch).value_or(Batch()));
    co_return durable::NextLook{.due_ms = has_more ? 0 : durable::kNever, .is_done = is_last && !has_more};
  });
}

// A clock that jumps forward ends the claims on rows that this relay is still sending.
Task<TaskRelay::Batch> TaskRelay::claim() {
  const std::set<std::int64_t> own = sending_;
  Batch batch = co_await outbox_.claim(kMaxBatchTasks, kClaimTimeout);
  std::erase_if(batch, [&](const TaskOutbox::Claimed& row) { return own.contains(row.position); });
  for (const TaskOutbox::Claimed& row : batch) sending_.insert(row.position);
  co_return batch;
}

Task<> TaskRelay::relay_batch(Batch batch) {
  const Defer release([&] {
    for (const TaskOutbox::Claimed& row : batch) sending_.erase(row.position);
    batches_.release();
  });
  co_await skerry::internal::with_upkeep(send(batch), [&] { return keep_claimed(batch); });
  const Result<> settled = co_await settle(batch).result();
  if (!settled) warn_of_database(settled.error());
}

Task<> TaskRelay::send(Batch& batch) {
  return with_scope([this, &batch](Scope& scope) -> Task<> {
    for (TaskOutbox::Claimed& row : batch) {
      if (!row.task) continue;
      scope.go([this, &row]() -> Task<> {
        Result<> sent = co_await storage_.add(std::move(*row.task)).result();
        if (!sent) row.task = fail(std::move(sent));
      });
    }
    co_return;
  });
}

Task<> TaskRelay::keep_claimed(Batch& batch) {
  std::vector<std::int64_t> positions;
  for (const TaskOutbox::Claimed& row : batch) positions.push_back(row.position);
  co_await skerry::internal::run_periodically(
      {.interval = kClaimTimeout / 3, .pauses_first = true}, [&] { return outbox_.hide(positions, kClaimTimeout); },
      [this](const Error& error) { warn_of_database(error); });
}

Task<> TaskRelay::settle(Batch& batch) {
  std::vector<const TaskOutbox::Claimed*> sent;
  std::vector<std::int64_t> failed;
  const TaskOutbox::Claimed* last_failed = nullptr;
  for (const TaskOutbox::Claimed& row : batch) {
    if (row.task) {
      sent.push_back(&row);
    } else {
      failed.push_back(row.position);
      last_failed = &row;
    }
  }
  co_await outbox_.remove(std::move(sent));
  if (last_failed == nullptr) co_return;
  log::warning("tasks could not be sent and will be retried; to drop one, use `skerry ctl outbox discard`",
               {{"queue", storage_.queue()},
                {"tasks", failed.size()},
                {"position", last_failed->position},
                {"id", fmt::format("task:{}", last_failed->position)},
                {"error", last_failed->task.error().to_string()}});
  const auto delay = backoff_delay(kResendBackoff, last_failed->claims);
  co_await outbox_.hide(std::move(failed), std::chrono::ceil<std::chrono::milliseconds>(delay));
}

void TaskRelay::warn_of_database(const Error& error) const {
  log::warning("the outbox of a queue failed; retrying", {{"queue", storage_.queue()}, {"error", error.to_string()}});
}

}  // namespace skerry::queue::internal
