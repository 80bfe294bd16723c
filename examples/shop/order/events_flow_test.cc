// SPDX-License-Identifier: Apache-2.0
//
// Event-driven orders: the real service and brokers, with scripted participants.
#include "examples/shop/order/events_flow.h"

#include "examples/shop/testing/events_flow.h"

namespace shop {
namespace {

using skerry::Task;
using skerry::kafka::testing::Cluster;
using Names = std::vector<std::string>;

// Nothing listens on this port.
constexpr const char* kDeadBroker = "127.0.0.1:1";

class EventsFlowTest : public EventsFlowFixture {
 protected:
  /// Runs body(shop, participants), a Task<>, concurrently with the service and its participants.
  template <class F>
  void run_shop(F body) {
    run([&]() -> Task<> {
      Cluster cluster;
      const Topics topics = new_topics(cluster);
      const EventsShop shop = co_await open_orders(cluster.brokers(), topics);
      co_await fill_catalogue(shop);
      auto participants = std::make_shared<Participants>();
      co_await participants->open(cluster.brokers(), topics);
      auto work = work_of(shop);
      work.push_back([participants] { return participants->run(); });
      co_await beside(work, [&]() -> Task<> { co_await body(shop, participants, topics); });
    });
  }

  static Task<> flag(Participants& participants, Topics topics, std::string order_id, std::string key) {
    PaymentFlagged flagged;
    flagged.set_order_id(std::move(order_id));
    flagged.set_reason("RISK_AMOUNT_TOO_HIGH");
    skerry::events::PublishOptions options{.topic = topics.risk};
    co_await participants.bus().publish(flagged, std::move(key), std::move(options));
  }

  static Names sorted(Names names) {
    std::ranges::sort(names);
    return names;
  }
};

TEST_F(EventsFlowTest, order_is_accepted_locally_and_completed_by_replies) {
  run([this]() -> Task<> {
    Cluster cluster;
    const Topics topics = new_topics(cluster);
    const EventsShop shop = co_await open_orders(cluster.brokers(), topics);
    co_await fill_catalogue(shop);
    const StoredOrder accepted = co_await shop.orders->create(two_pears(), "");
    EXPECT_EQ(accepted.state, OrderState::kAccepted);
    EXPECT_EQ(accepted.total_cents, 60);

    Participants participants;
    co_await participants.open(cluster.brokers(), topics);
    Listener listener;
    co_await listener.open(cluster.brokers());
    const auto text = [](const auto& event, const skerry::events::EventContext& context) {
      return fmt::format("{} {}", event.GetDescriptor()->name(), context.event().sequence.value_or(0));
    };
    listener.hear<OrderAccepted>(topics.orders, text);
    listener.hear<OrderCompleted>(topics.orders, text);
    auto work = work_of(shop);
    work.push_back([&participants] { return participants.run(); });
    work.push_back([&listener] { return listener.run(); });
    co_await beside(work, [&]() -> Task<> {
      co_await shop.until_state(accepted.order_id, OrderState::kCompleted);
      co_await listener.until_heard(2);
    });
    const Names commands = participants.commands(accepted.order_id);
    EXPECT_EQ(commands.size(), 4u);
    if (commands.size() != 4) co_return;
    EXPECT_EQ((Names{commands[0], commands[1]}), (Names{"ReserveStock", "ChargePayment"}));
    EXPECT_EQ(sorted({commands[2], commands[3]}), (Names{"GrantPoints", "ShipOrder"}));
    EXPECT_EQ(listener.heard(), (Names{"OrderAccepted 1", "OrderCompleted 2"}));
  });
}

TEST_F(EventsFlowTest, rejection_cancels_order_with_reason_and_compensates) {
  struct Case {
    std::string refused;
    std::string reason;
    Names undone;
  };
  const std::vector<Case> cases{{"ReserveStock", "OUT_OF_STOCK", {}},
                                {"ChargePayment", "PAYMENT_DECLINED", {"ReleaseStock"}},
                                {"ShipOrder", "ADDRESS_NOT_SERVED", {"RevokePoints", "RefundPayment", "ReleaseStock"}}};
  run_shop([&cases](EventsShop shop, std::shared_ptr<Participants> participants, Topics) -> Task<> {
    for (const Case& now : cases) {
      participants->refuse(now.refused, now.reason);
      const StoredOrder accepted = co_await shop.orders->create(two_pears(), "");
      EXPECT_EQ(accepted.state, OrderState::kAccepted);
      co_await shop.until_state(accepted.order_id, OrderState::kCancelled);
      participants->refuse(now.refused, "");
      const StoredOrder cancelled = co_await shop.orders->get(accepted.order_id);
      EXPECT_EQ(cancelled.reason, now.reason);
      Names undone = participants->commands(accepted.order_id);
      std::erase_if(undone, [](const std::string& name) {
        return name == "ReserveStock" || name == "ChargePayment" || name == "GrantPoints" || name == "ShipOrder";
      });
      EXPECT_EQ(undone, now.undone) << now.refused;
    }
  });
}

TEST_F(EventsFlowTest, cancelling_a_completed_order_undoes_all_of_it_once) {
  run_shop([](EventsShop shop, std::shared_ptr<Participants> participants, Topics) -> Task<> {
    const StoredOrder accepted = co_await shop.orders->create(two_pears(), "");
    co_await shop.until_state(accepted.order_id, OrderState::kCompleted);
    const StoredOrder cancelling = co_await shop.orders->cancel(accepted.order_id);
    EXPECT_EQ(cancelling.state, OrderState::kCancelling);
    co_await shop.until_state(accepted.order_id, OrderState::kCancelled);
    const StoredOrder again = co_await shop.orders->cancel(accepted.order_id);
    EXPECT_EQ(again.state, OrderState::kCancelled);
    EXPECT_EQ(again.reason, "cancelled on request");
    const Names commands = sorted(participants->commands(accepted.order_id));
    EXPECT_EQ(commands, (Names{"ChargePayment", "GrantPoints", "RefundPayment", "ReleaseStock", "ReserveStock",
                               "RevokePoints", "ShipOrder", "StopShipment"}));
  });
}

TEST_F(EventsFlowTest, cancellation_waits_for_in_flight_step) {
  run_shop([](EventsShop shop, std::shared_ptr<Participants> participants, Topics topics) -> Task<> {
    participants->keep_silent_on("ChargePayment");
    const StoredOrder accepted = co_await shop.orders->create(two_pears(), "");
    co_await eventually([&]() -> Task<bool> { co_return participants->commands(accepted.order_id).size() == 2; });
    for (int i = 0; i < 2; ++i) {
      const StoredOrder cancelling = co_await shop.orders->cancel(accepted.order_id);
      EXPECT_EQ(cancelling.state, OrderState::kCancelling);
    }
    PaymentCharged charged;
    charged.set_step(accepted.order_id + "/charge");
    co_await participants->bus().publish(charged, accepted.order_id, {.topic = topics.payment});
    co_await shop.until_state(accepted.order_id, OrderState::kCancelled);
    EXPECT_EQ(participants->commands(accepted.order_id),
              (Names{"ReserveStock", "ChargePayment", "RefundPayment", "ReleaseStock"}));
  });
}

TEST_F(EventsFlowTest, accepts_orders_while_broker_is_down) {
  run([this]() -> Task<> {
    const EventsShop shop = co_await open_orders(kDeadBroker);
    co_await fill_catalogue(shop);
    co_await beside(work_of(shop), [&]() -> Task<> {
      const StoredOrder first = co_await shop.orders->create(two_pears(), "key");
      EXPECT_EQ(first.state, OrderState::kAccepted);
      const StoredOrder again = co_await shop.orders->create(two_pears(), "key");
      EXPECT_EQ(again.order_id, first.order_id);
      const std::string other = co_await failure_of(shop.orders->create({"u1", {{"plum", 1}}}, "key"));
      EXPECT_EQ(other, "ALREADY_EXISTS: the idempotency key \"key\" was already used for a different order");
      const std::string unknown = co_await failure_of(shop.orders->cancel("nothing"));
      EXPECT_EQ(unknown, "NOT_FOUND: order nothing not found");
    });
    const skerry::events::OutboxBacklog backlog = co_await shop.events->outbox().backlog();
    EXPECT_EQ(backlog.events, 2);  // OrderAccepted, ReserveStock
  });
}

TEST_F(EventsFlowTest, order_rejected_by_replica_is_not_stored) {
  run([this]() -> Task<> {
    const EventsShop shop = co_await open_orders(kDeadBroker);
    co_await fill_catalogue(shop);
    const std::string no_user = co_await failure_of(shop.orders->create({"u9", {{"pear", 1}}}, "key"));
    EXPECT_EQ(no_user, "NOT_FOUND: user u9 not found");
    const std::string no_product = co_await failure_of(shop.orders->create({"u1", {{"quince", 1}}}, "key"));
    EXPECT_EQ(no_product, "NOT_FOUND: product quince not found");
    const std::string none = co_await failure_of(shop.orders->create({"u1", {}}, "key"));
    EXPECT_EQ(none, "INVALID_ARGUMENT: items: expected at least one item");
    const auto orders = co_await shop.store->database().one<std::int64_t>("select count(*) from orders");
    EXPECT_EQ(orders, 0);
    const skerry::events::OutboxBacklog backlog = co_await shop.events->outbox().backlog();
    EXPECT_EQ(backlog.events, 0);
    co_await shop.orders->create(two_pears(), "key");
  });
}

TEST_F(EventsFlowTest, flagged_payment_stops_an_unfinished_order_of_any_age) {
  run_shop([](EventsShop shop, std::shared_ptr<Participants> participants, Topics topics) -> Task<> {
    participants->keep_silent_on("ChargePayment");
    const StoredOrder order = co_await shop.orders->create(two_pears(), "");
    co_await eventually([&] { return participants->commands(order.order_id).size() == 2; });
    co_await shop.store->database().execute("update orders set created_at_ms = 0");
    co_await flag(*participants, topics, order.order_id, order.order_id);
    co_await shop.until_state(order.order_id, OrderState::kCancelling);
    co_await shop.store->database().transaction([&](skerry::sql::Transaction& tx) {
      return shop.flow->sagas().reply(tx, order.order_id + "/charge", skerry::saga::Reply::done());
    });
    co_await shop.until_state(order.order_id, OrderState::kCancelled);
    const StoredOrder stopped = co_await shop.orders->get(order.order_id);
    EXPECT_EQ(stopped.reason, "RISK_AMOUNT_TOO_HIGH");
    EXPECT_EQ(participants->commands(order.order_id),
              (Names{"ReserveStock", "ChargePayment", "RefundPayment", "ReleaseStock"}));
  });
}

TEST_F(EventsFlowTest, flagged_payment_stops_a_completed_order_only_within_the_stop_window) {
  run_shop([](EventsShop shop, std::shared_ptr<Participants> participants, Topics topics) -> Task<> {
    const StoredOrder old = co_await shop.orders->create(two_pears(), "");
    const StoredOrder recent = co_await shop.orders->create(two_pears(), "");
    co_await shop.until_state(old.order_id, OrderState::kCompleted);
    co_await shop.until_state(recent.order_id, OrderState::kCompleted);
    co_await shop.store->database().execute("update orders set created_at_ms = created_at_ms - ? where order_id = ?",
                                            std::chrono::milliseconds(kStopWindow).count(), old.order_id);
    // With the same key, the events are handled in this order.
    co_await flag(*participants, topics, old.order_id, "key");
    co_await flag(*participants, topics, recent.order_id, "key");
    co_await shop.until_state(recent.order_id, OrderState::kCancelled);
    EXPECT_EQ(participants->commands(recent.order_id).size(), 8U);
    const StoredOrder kept = co_await shop.orders->get(old.order_id);
    EXPECT_EQ(kept.state, OrderState::kCompleted);
    EXPECT_EQ(participants->commands(old.order_id).size(), 4U);
  });
}

TEST_F(EventsFlowTest, api_reports_accepted_and_cancelling) {
  run([this]() -> Task<> {
    const EventsShop shop = co_await open_orders(kDeadBroker);
    co_await fill_catalogue(shop);
    CreateOrderRequest request;
    request.set_user_id("u1");
    request.add_items()->set_sku("pear");
    request.mutable_items(0)->set_quantity(1);
    const Order accepted = co_await shop.orders->CreateOrder(request);
    EXPECT_EQ(accepted.status(), ORDER_STATUS_ACCEPTED);
    OrderRequest by_id;
    by_id.set_order_id(accepted.order_id());
    const Order cancelling = co_await shop.orders->CancelOrder(by_id);
    EXPECT_EQ(cancelling.status(), ORDER_STATUS_CANCELLING);
  });
}

TEST_F(EventsFlowTest, cannot_cancel_order_after_saga_is_pruned) {
  run([this]() -> Task<> {
    const EventsShop shop = co_await open_orders(kDeadBroker);
    co_await fill_catalogue(shop);
    const StoredOrder order = co_await shop.orders->create(two_pears(), "");
    co_await shop.store->database().execute("delete from skerry_saga");
    co_await shop.store->database().execute("update orders set state = 'completed'");
    const std::string late = co_await failure_of(shop.orders->cancel(order.order_id));
    EXPECT_EQ(late, "FAILED_PRECONDITION: order " + order.order_id + " was completed too long ago to be cancelled");
    co_await shop.store->database().execute("update orders set state = 'cancelled'");
    const StoredOrder cancelled = co_await shop.orders->cancel(order.order_id);
    EXPECT_EQ(cancelled.state, OrderState::kCancelled);
  });
}

TEST_F(EventsFlowTest, concurrent_instances_with_same_key_create_one_order) {
  run([this]() -> Task<> {
    std::vector<EventsShop> shops;
    while (shops.size() < 2) shops.push_back(co_await open_orders(kDeadBroker));
    co_await fill_catalogue(shops[0]);
    for (int round = 0; round < 10; ++round) {
      const std::string key = fmt::format("key {}", round);
      std::vector<StoredOrder> placed(2);
      co_await skerry::with_scope([&](skerry::Scope& scope) -> Task<> {
        for (int i = 0; i < 2; ++i) {
          scope.go([&, i]() -> Task<> { placed[i] = co_await shops[i].orders->create(two_pears(), key); });
        }
        co_return;
      });
      EXPECT_EQ(placed[0].order_id, placed[1].order_id);
    }
  });
}

}  // namespace
}  // namespace shop
