// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/outbox.h"

#include <utility>

#include "skerry/durable/internal/agenda.h"
#include "skerry/events/delayed/schedule.h"
#include "skerry/events/outbox/relay.h"
#include "skerry/events/outbox/retry_requests.h"
#include "skerry/events/outbox/store.h"
#include "skerry/events/replay/publishing_guard.h"
#include "skerry/events/telemetry/metrics.h"
#include "skerry/events/telemetry/span.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::events {
namespace {

Task<std::size_t> send_first(Outbox::Send& send, std::span<kafka::Record> records) {
  co_await send(std::move(records.front()));
  co_return 1;
}

}  // namespace

Outbox::Outbox(sql::Database& database, OutboxOptions options)
    : options_(std::move(options)),
      store_(std::make_unique<internal::OutboxStore>(database)),
      metrics_(std::make_unique<internal::EventMetrics>(telemetry::current().metrics())),
      schedule_(std::make_unique<internal::Schedule>(database, metrics_->scheduled)) {}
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
  co_await store_->insert(tx, std::move(outgoing));
  tx.on_commit([sent = metrics_->sent.with({topic})] { sent.increment(); });
}

Task<> Outbox::relay(Send send) { return relay_through({std::bind_front(send_first, std::move(send))}); }

Task<> Outbox::relay_through(internal::RelaySender sender) {
  internal::OutboxRelay relay(*store_, options_, std::move(sender), *metrics_);
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([this] {
      return schedule_->run([this](sql::Transaction& tx, OutgoingEvent due) { return enqueue(tx, std::move(due)); });
    });
    scope.go([this] {
      return durable::keep_on_agenda(
          store_->database(), {{"select 0 from skerry_outbox limit 1"}, {"select min(due_at) from skerry_scheduled"}});
    });
    co_await relay.run();
  });
}

Task<OutboxBacklog> Outbox::backlog() {
  durable::OutboxFloor none;
  co_return co_await store_->backlog(none);
}

}  // namespace skerry::events
