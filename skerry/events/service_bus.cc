// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/service_bus.h"

#include <algorithm>

#include "skerry/async/panic.h"
#include "skerry/base/check.h"
#include "skerry/base/internal/simulated_work.h"
#include "skerry/events/bus/memory_bus.h"
#include "skerry/events/bus/missing_topics.h"
#include "skerry/events/bus/state.h"
#include "skerry/events/bus/subscriptions.h"
#include "skerry/events/bus/transport.h"
#include "skerry/events/delayed/schedule.h"
#include "skerry/kafka/internal/partitioner.h"
#include "skerry/telemetry/log.h"

namespace skerry::events {

ServiceBus::ServiceBus(std::string source) : options_{.brokers = {}, .source = std::move(source)} {}
ServiceBus::~ServiceBus() = default;

void ServiceBus::add(Subscription subscription) {
  if (running_) panic("subscribe() was called after the service had started; call it before run() or in on_start");
  std::optional<bool>& plain = subscription.options.accept_plain_records;
  plain = plain.value_or(true);
  skerry::internal::offer_work("handler", subscription.handler.type);
  topics_.push_back(subscription.topic);
  subscriptions_.push_back(std::move(subscription));
}

void ServiceBus::use_topics(const std::vector<std::string>& topics) {
  topics_.insert(topics_.end(), topics.begin(), topics.end());
}

Result<> ServiceBus::check_for_slots() const {
  if (topic_for_any_instance_.empty()) return {};
  return fail(Error::failed_precondition(
      "app.subscribe would give each event of {0} to any one slot. For every slot to get it, call "
      "app.events()->subscribe<T>(\"{0}\", app.slot().name, handler); if any slot will do, pass app.name() there",
      topic_for_any_instance_));
}

bool ServiceBus::needs_database() const {
  return std::ranges::any_of(subscriptions_, [](const Subscription& subscription) {
    return internal::needs_database(subscription.handler, subscription.options);
  });
}

Task<> ServiceBus::open(sql::Database* database, std::string brokers, kafka::Properties properties) {
  options_.database = database;
  options_.brokers = std::move(brokers);
  // Whether order matters is for the program to say, unless the operator overrides it.
  properties.insert(options_.properties.extract(kafka::internal::kOrderMovedKeysProperty));
  options_.properties = std::move(properties);
  if (!options_.brokers.empty()) {
    bus_ = co_await Bus::create(options_);
    co_return;
  }
  options_.outbox.source = options_.source;
  if (database != nullptr) outbox_ = co_await Outbox::create(*database, options_.outbox);
  if (on_publish_) memory_ = std::make_unique<internal::MemoryBus>(database, outbox_.get(), on_publish_);
}

Outbox& ServiceBus::outbox() {
  SKERRY_CHECK(bus_ != nullptr || outbox_ != nullptr, "ServiceBus::outbox() requires an open bus with a database");
  return bus_ ? bus_->outbox() : *outbox_;
}

Result<> ServiceBus::check_database() const {
  if (options_.database != nullptr) return {};
  return fail(Error::failed_precondition("to publish in a transaction, use the transaction of app.database()"));
}

Task<bool> ServiceBus::cancel(sql::Transaction& tx, std::string schedule_name) {
  co_await check_database();
  co_return co_await outbox().cancel(tx, std::move(schedule_name));
}

Task<> ServiceBus::store(sql::Transaction& tx, Result<OutgoingEvent> event) {
  co_await check_database();
  OutgoingEvent outgoing = co_await std::move(event);
  co_await outbox().publish(tx, std::move(outgoing));
}

Task<> ServiceBus::send(Result<OutgoingEvent> event) {
  OutgoingEvent outgoing = co_await std::move(event);
  if (bus_) {
    co_await bus_->publish(std::move(outgoing));
  } else if (outgoing.deliver_at) {
    co_await internal::schedule_alone(options_.database, outbox_.get(), std::move(outgoing));
  } else if (transport_) {
    co_await transport_->send(std::move(outgoing));
  } else if (memory_) {
    co_await memory_->send(internal::to_record(std::move(outgoing)));
  } else {
    co_await Error::failed_precondition(
        "cannot publish to {} without an event broker: set --kafka HOST:PORT, or publish in a transaction",
        outgoing.topic);
  }
}

Task<> ServiceBus::run() {
  running_ = true;
  // An invalid subscription is reported without waiting for a broker.
  internal::Subscriptions checked(options_.database != nullptr);
  for (const Subscription& one : subscriptions_) checked.add(one.topic, one.group, one.handler, one.options);
  co_await checked.check();
  checked.allow_new_fields(options_.properties);
  if (transport_) {
    co_await transport_->run(std::move(checked), options_, outbox_.get());
  } else if (memory_) {
    co_await memory_->run(std::move(checked));
  } else if (bus_) {
    for (const Subscription& one : subscriptions_) bus_->add(one.topic, one.group, one.handler, one.options);
    if (!topics_.empty()) {
      co_await internal::create_missing_topics(bus_->state_->admin(), topics_,
                                               {.name = {}, .partitions = kDefaultTopicPartitions});
    }
    co_await bus_->run();
  } else if (!subscriptions_.empty()) {
    log::warning("the service receives no events because it has no broker; set --kafka HOST:PORT");
  }
}

Task<> ServiceBus::deliver(kafka::Record record) {
  if (!memory_) co_await Error::failed_precondition("the service uses a broker; publish the event there");
  co_await memory_->deliver(std::move(record));
}

}  // namespace skerry::events
