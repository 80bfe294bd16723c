// SPDX-License-Identifier: Apache-2.0
//
// ServiceEvents holds what a shop service needs to publish and subscribe: the outbox in its database and, if a broker
// is configured, the bus.
//
//   auto events = std::make_shared<ServiceEvents>("user");
//   app.on_start([&]() -> Task<> {
//     co_await store->open(...);
//     co_await events->open(store->database(), app.kafka(), app.kafka_properties());
//     if (events->bus() != nullptr) events->bus()->subscribe<...>(...);
//   });
//   app.background("events", [events] { return events->run(); });
//
// A service also works without a broker and loses no events: they stay in its database until it is started with a
// broker.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/events/bus.h"

namespace shop {

/// outbox() and bus() may be used from every worker once it is open.
class ServiceEvents {
 public:
  /// `source` is the service's name.
  explicit ServiceEvents(std::string source) : source_(std::move(source)) {}

  /// Call once. `brokers` as in events::BusOptions, or empty for none. The database must outlive this object. Errors:
  /// as Bus::create; unreachable brokers are not an error.
  skerry::Task<> open(skerry::sql::Database& database, std::string brokers, skerry::kafka::Properties properties = {});

  skerry::events::Outbox& outbox() { return bus_ ? bus_->outbox() : *outbox_; }
  /// Null without a broker.
  skerry::events::Bus* bus() { return bus_.get(); }

  /// Registers topics for run() to create if missing. Call before run().
  void use_topics(const std::vector<std::string>& topics) {
    topics_.insert(topics_.end(), topics.begin(), topics.end());
  }

  /// Waits for a broker, then relays and handles events until cancelled; a no-op without a broker. Call once.
  skerry::Task<> run();

 private:
  const std::string source_;
  std::string brokers_;
  skerry::kafka::Properties properties_;
  std::vector<std::string> topics_;
  // Only one of the two is set: each outbox wakes its own relay.
  std::unique_ptr<skerry::events::Bus> bus_;
  std::unique_ptr<skerry::events::Outbox> outbox_;
};

}  // namespace shop
