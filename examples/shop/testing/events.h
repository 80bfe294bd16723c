// SPDX-License-Identifier: Apache-2.0
//
// Test support for events: unique topics on test brokers, and a subscriber that records what it receives.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "examples/shop/testing/shop.h"
#include "examples/shop/topic_names.h"

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/events/service_bus.h"
#include "skerry/kafka/testing/cluster.h"
#include "skerry/testing/eventually.h"

namespace shop {

using skerry::testing::eventually;

/// Far longer than any expected wait.
inline constexpr std::chrono::minutes kTestLimit{2};

/// Creates topics unique to the test.
inline Topics new_topics(skerry::kafka::testing::Cluster& cluster, int partitions = 3) {
  Topics topics;
  for (std::string* topic : {&topics.users, &topics.products, &topics.orders, &topics.inventory_commands,
                             &topics.payment_commands, &topics.points_commands, &topics.logistics_commands,
                             &topics.inventory, &topics.payment, &topics.points, &topics.logistics, &topics.risk}) {
    *topic = cluster.new_topic(*topic, partitions);
  }
  return topics;
}

/// Runs body(), a Task<>, concurrently with the others, then cancels them.
inline skerry::Task<> beside(std::vector<std::function<skerry::Task<>()>> others,
                             std::function<skerry::Task<>()> body) {
  skerry::Result<> outcome;
  (void)co_await skerry::with_scope([&](skerry::Scope& scope) -> skerry::Task<> {
    for (const auto& other : others) scope.go([&other] { return other(); });
    outcome = co_await skerry::with_timeout(kTestLimit, body()).result();
    scope.cancel();
  }).result();
  co_await std::move(outcome);
}

/// An event subscriber that records received events as strings.
class Listener {
 public:
  skerry::Task<> open(std::string brokers) {
    bus_ = co_await skerry::events::Bus::create({.brokers = std::move(brokers), .source = "listener"});
  }
  /// Records `text(event, context)` for each event. Call before run().
  template <class Event, class F>
  void hear(std::string topic, F text) {
    bus_->subscribe<Event>(
        std::move(topic), group_,
        [this, text](const Event& event, skerry::events::EventContext context) { return note(text(event, context)); });
  }
  skerry::Task<> run() { return bus_->run(); }

  std::vector<std::string> heard() const {
    std::lock_guard lock(mutex_);
    return heard_;
  }
  skerry::Task<> until_heard(std::size_t count) {
    return eventually([this, count]() -> skerry::Task<bool> {  // tidy: allow(capture) kept by eventually
      co_return heard().size() >= count;
    });
  }

 private:
  skerry::Task<> note(std::string text) {
    std::lock_guard lock(mutex_);
    heard_.push_back(std::move(text));
    co_return;
  }

  const std::string group_ = skerry::kafka::testing::Cluster::unique("listener");
  std::unique_ptr<skerry::events::Bus> bus_;
  mutable std::mutex mutex_;
  std::vector<std::string> heard_;
};

}  // namespace shop
