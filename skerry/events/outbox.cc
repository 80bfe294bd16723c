// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox.h"

#include <utility>

#include "skerry/async/sleep.h"
#include "skerry/events/outbox/relay.h"
#include "skerry/events/outbox/retry_requests.h"
#include "skerry/events/outbox/store.h"
#include "skerry/events/replay/publishing_guard.h"
#include "skerry/events/schedule/schedule.h"
#include "skerry/events/telemetry/metrics.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::events {

Outbox::Outbox(sql::Database& database, OutboxOptions options)
    : options_(std::move(options)),
      store_(std::make_unique<internal::OutboxStore>(database)),
      metrics_(std::make_unique<internal::EventMetrics>(telemetry::current().metrics())),
      schedule_(std::make_unique<internal::Schedule>(database, metrics_->scheduled)) {
  for (std::size_t shard = 0; shard < store_->shards(); ++shard) wakes_.emplace_back(1);
}
Outbox::~Outbox() = default;

Task<std::unique_ptr<Outbox>> Outbox::create(sql::Database& database, OutboxOptions options) {
  std::unique_ptr<Outbox> outbox(new Outbox(database, std::move(options)));
  co_await outbox->store_->create_tables();
  co_await outbox->schedule_->create_tables();
  co_await internal::create_retry_requests(database);
  co_return outbox;
}

Task<> Outbox::store(sql::Transaction& tx, Result<OutgoingEvent> event) {
  OutgoingEvent outgoing = co_await std::move(event);
  if (internal::PublishingGuard::is_active()) co_return;
  if (options_.check) co_await options_.check(outgoing);
  telemetry::Span span =
      telemetry::Span::start(internal::publish_span_name(outgoing), internal::publish_span_options());
  outgoing.event.trace = span.context();
  internal::describe_publish(span, outgoing);
  Task<> storing = outgoing.deliver_at ? schedule_->add(tx, std::move(outgoing)) : enqueue(tx, std::move(outgoing));
  Result<> stored = co_await std::move(storing).result();
  if (!stored) span.fail(stored.error());
  span.end();
  co_await std::move(stored);
}

Task<bool> Outbox::cancel(sql::Transaction& tx, std::string schedule_name) {
  if (internal::PublishingGuard::is_active()) co_return false;
  co_return co_await internal::Schedule::cancel(tx, std::move(schedule_name));
}

Task<> Outbox::enqueue(sql::Transaction& tx, OutgoingEvent outgoing) {
  const std::string topic = outgoing.topic;
  const std::size_t shard = co_await store_->insert(tx, std::move(outgoing));
  // There is nothing to relay before the commit. An already pending wakeup covers this event too.
  tx.on_commit([wake = wakes_[shard], sent = metrics_->sent.with({topic})]() mutable {
    sent.increment();
    wake.try_send(true);
  });
}

Task<> Outbox::relay(Send send) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (std::size_t shard = 0; shard < wakes_.size(); ++shard) {
      scope.go([this, shard, &send]() -> Task<> {
        internal::OutboxRelay relay(*store_, shard, options_, std::ref(send), wakes_[shard], *metrics_);
        co_await relay.run();
      });
    }
    scope.go([this] {
      return schedule_->run([this](sql::Transaction& tx, OutgoingEvent due) { return enqueue(tx, std::move(due)); });
    });
    co_await report_backlog();
  });
}

Task<> Outbox::report_backlog() {
  for (;;) {
    // The relays log an outage of the database.
    const Result<OutboxBacklog> unsent = co_await backlog().result();
    if (unsent) {
      metrics_->outbox_events.set(static_cast<double>(unsent->events));
      const std::chrono::duration<double> age = unsent->oldest_age.value_or(std::chrono::milliseconds(0));
      metrics_->outbox_oldest.set(age.count());
    }
    co_await sleep(options_.sweep_interval);
  }
}

Task<OutboxBacklog> Outbox::backlog() { return store_->backlog(); }

}  // namespace skerry::events
