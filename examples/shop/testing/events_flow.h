// SPDX-License-Identifier: Apache-2.0
//
// Test fixture for events mode: the order service with its own brokers, and fake participants that send scripted
// replies.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "events.pb.h"
#include "examples/shop/order/orders.h"
#include "examples/shop/testing/events.h"

namespace shop {

/// Consumes and replies to the commands of all four services.
class Participants {
 public:
  skerry::Task<> open(std::string brokers, Topics topics) {
    bus_ = co_await skerry::events::Bus::create({.brokers = std::move(brokers), .source = "participants"});
    take<ReserveStock, StockReserved>(topics.inventory_commands, topics.inventory);
    take<ReleaseStock, StockReleased>(topics.inventory_commands, topics.inventory);
    take<ChargePayment, PaymentCharged>(topics.payment_commands, topics.payment);
    take<RefundPayment, PaymentRefunded>(topics.payment_commands, topics.payment);
    take<GrantPoints, PointsGranted>(topics.points_commands, topics.points);
    take<RevokePoints, PointsRevoked>(topics.points_commands, topics.points);
    take<ShipOrder, OrderShipped>(topics.logistics_commands, topics.logistics);
    take<StopShipment, ShipmentStopped>(topics.logistics_commands, topics.logistics);
  }
  skerry::Task<> run() { return bus_->run(); }
  skerry::events::Bus& bus() { return *bus_; }

  /// Rejects commands of this type from now on; an empty reason accepts them again.
  void refuse(const std::string& command, std::string reason) {
    std::lock_guard lock(mutex_);
    reasons_[command] = std::move(reason);
  }
  /// Consumes commands of this type without replying.
  void keep_silent_on(const std::string& command) {
    std::lock_guard lock(mutex_);
    silent_.insert(command);
  }
  /// Received commands, deduplicated, as "ReserveStock ORDER/reserve"; concurrent types are sorted by name.
  std::vector<std::string> commands(const std::string& order_id) const {
    std::lock_guard lock(mutex_);
    std::vector<std::string> found;
    for (const std::string& command : commands_) {
      if (command.find(" " + order_id + "/") != std::string::npos)
        found.push_back(command.substr(0, command.find(' ')));
    }
    return found;
  }

 private:
  template <class Command, class Done>
  void take(std::string topic, std::string answers) {
    bus_->subscribe<Command>(std::move(topic), group_,
                             [this, answers = std::move(answers)](Command command, skerry::events::EventContext) {
                               return handle<Command, Done>(std::move(command), answers);
                             });
  }
  template <class Command, class Done>
  skerry::Task<> handle(Command command, std::string answers) {
    const std::string name(command.GetDescriptor()->name());
    bool silent = false;
    std::string reason;
    {
      std::lock_guard lock(mutex_);
      commands_.push_back(name + " " + command.step());
      silent = silent_.contains(name);
      if (const auto found = reasons_.find(name); found != reasons_.end()) reason = found->second;
    }
    if (silent) co_return;
    if (reason.empty()) {
      Done done;
      co_await answer(std::move(done), command, answers);
    } else {
      StepRefused refused;
      refused.set_reason(reason);
      co_await answer(std::move(refused), command, answers);
    }
  }
  template <class Answer, class Command>
  skerry::Task<> answer(Answer answer, const Command& command, std::string topic) {
    answer.set_step(command.step());
    answer.set_order_id(command.order_id());
    skerry::events::PublishOptions options{.topic = std::move(topic)};
    return bus_->publish(answer, command.order_id(), std::move(options));
  }

  const std::string group_ = skerry::kafka::testing::Cluster::unique("participants");
  std::unique_ptr<skerry::events::Bus> bus_;
  mutable std::mutex mutex_;
  std::vector<std::string> commands_;
  std::map<std::string, std::string> reasons_;
  std::set<std::string> silent_;
};

/// The `order` service in events mode only: it cannot make downstream calls.
struct EventsShop {
  std::shared_ptr<OrderStore> store;
  std::shared_ptr<skerry::events::ServiceBus> events;
  std::shared_ptr<EventsFlow> flow;
  std::shared_ptr<Orders> orders;

  skerry::Task<> until_state(std::string order_id, OrderState wanted) const {
    return eventually([this, id = std::move(order_id), wanted]() -> skerry::Task<bool> {  // tidy: allow(capture) kept
      const StoredOrder order = co_await orders->get(id);
      co_return order.state == wanted;
    });
  }
};

class EventsFlowFixture : public ShopTest {
 protected:
  /// Opens the service on the test's database; a second call simulates another instance or a restart.
  skerry::Task<EventsShop> open_orders(std::string brokers, Topics topics = {}) {
    EventsShop shop;
    shop.store = co_await open_sqlite_store<OrderStore>(folder() / "order.db");
    shop.events = std::make_shared<skerry::events::ServiceBus>("order");
    co_await shop.events->open(&shop.store->database(), std::move(brokers));
    shop.flow = std::make_shared<EventsFlow>(
        shop.store, shop.events,
        EventsFlowOptions{.topics = topics, .group = topics.orders});  // unique per test, like the topics
    co_await shop.flow->open();
    const skerry::Live<OrderConfig> config(OrderConfig{.mode = OrderMode::kEvents});
    auto downstream = std::make_shared<Downstream>(Services{}, config);
    shop.orders = std::make_shared<Orders>(shop.store, downstream, shop.flow, config);
    co_return shop;
  }

  /// Adds user u1 and the products pear and plum to the service's replica.
  static skerry::Task<> fill_catalogue(EventsShop shop) {
    co_await shop.store->database().transaction([](skerry::sql::Transaction& tx) -> skerry::Task<> {
      co_await tx.execute("insert into known_users values ('u1')");
      co_await tx.execute("insert into known_products values ('pear', 'Pear', 30), ('plum', 'Plum', 40)");
    });
  }

  static NewOrder two_pears() { return {.user_id = "u1", .items = {{"pear", 2}}}; }

  /// The service's background tasks, for beside().
  static std::vector<std::function<skerry::Task<>()>> work_of(EventsShop shop) {
    return {[shop] { return shop.events->run(); }, [shop = std::move(shop)] { return shop.flow->run(); }};
  }
};

}  // namespace shop
