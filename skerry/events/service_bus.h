// SPDX-License-Identifier: Apache-2.0
//
// ServiceBus is the Bus behind Service::subscribe and Service::publish; include this header to use them, and link
// skerry::service_events. Unlike a Bus, it can be set up before the runtime exists, creates its topics, and works
// without a broker: events then stay in the outbox until the service is started with one.
//
//   app.subscribe<Paid>("payments", [&app](Paid paid, sql::Transaction& tx) -> Task<> {
//     co_await tx.execute("update orders set paid = true where id = ?", paid.order_id);
//     co_await app.publish(tx, "shipments", Ship{paid.order_id}, paid.order_id);
//   });
//
// A Service opens and runs its own bus, app.events(). Without a Service, call open() and then run().
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/events/bus.h"

namespace skerry::events {

/// The partitions of the topics that a ServiceBus creates, and so the number of instances that can share a topic's
/// work. The client property `skerry.topic.partitions` overrides it.
inline constexpr std::int32_t kDefaultTopicPartitions = 4;

namespace internal {
class MemoryBus;
class Transport;
}  // namespace internal

/// Set it up from one task before run(). publish() and outbox() are thread-safe once it is open.
class ServiceBus {
 public:
  /// `source` is the service's name: the source of its events and its default consumer group.
  explicit ServiceBus(std::string source);
  /// Precondition: run() has ended.
  ~ServiceBus();
  ServiceBus(const ServiceBus&) = delete;
  ServiceBus& operator=(const ServiceBus&) = delete;

  /// Limits and retention times. Change them before open(), which sets the brokers, the database and the properties.
  BusOptions& options() { return options_; }

  /// Like Bus::subscribe, but also creates the topic and accepts plain records unless the options say otherwise.
  template <EventMessage T, class H>
  void subscribe(std::string topic, std::string group, H handler, SubscribeOptions options = {}) {
    add({std::move(topic), std::move(group), internal::erase<T>(std::move(handler)), std::move(options)});
  }
  /// For Service::subscribe: in the group that is named after the source.
  template <EventMessage T, class H>
  void subscribe_as_service(std::string topic, H handler, SubscribeOptions options = {}) {
    if (!internal::kTransactional<T, H>) topic_for_any_instance_ = topic;
    subscribe<T>(std::move(topic), options_.source, std::move(handler), std::move(options));
  }
  /// For a Service with several slots, each of which has data of its own. Fails with FAILED_PRECONDITION if a handler
  /// of subscribe_as_service() takes no transaction of the shared database, since any slot would get its events.
  Result<> check_for_slots() const;
  /// Names further topics for run() to create if they are missing.
  void use_topics(const std::vector<std::string>& topics);
  /// True if a subscription has a transactional handler, an ordering or a retry queue.
  bool needs_database() const;

  /// Publishes when `tx` commits; see Outbox::publish. Fails with FAILED_PRECONDITION unless the bus is open and has a
  /// database.
  template <EventMessage M>
  SKERRY_COPIES_ARGUMENTS Task<> publish(sql::Transaction& tx, const M& message, std::string key,
                                         PublishOptions options = {}) {
    return store(tx, make_event(message, options_.source, std::move(key), std::move(options)));
  }
  /// Publishes immediately; see Bus::publish. Fails with FAILED_PRECONDITION without a broker.
  template <EventMessage M>
  SKERRY_COPIES_ARGUMENTS Task<> publish(const M& message, std::string key, PublishOptions options = {}) {
    return send(make_event(message, options_.source, std::move(key), std::move(options)));
  }

  /// Cancels a scheduled event when `tx` commits; see Outbox::cancel.
  Task<bool> cancel(sql::Transaction& tx, std::string schedule_name);

  /// Call once. Empty `brokers` means no broker. The database may be null, and must outlive this object. Errors: those
  /// of Bus::create.
  Task<> open(sql::Database* database, std::string brokers, kafka::Properties properties = {});
  /// Precondition: the bus is open and has a database.
  Outbox& outbox();
  /// Null without a broker, and before open().
  Bus* bus() { return bus_.get(); }
  /// Waits for a broker, then relays and handles events until cancelled. Returns at once if there is no broker. Call
  /// once. Errors: an invalid subscription, and those of Bus::run.
  Task<> run();

  /// For testing::TestService: without a broker, published records go to this thread-safe function and to the
  /// service's own subscriptions. Call before open().
  void use_memory(std::function<void(kafka::Record)> on_publish) { on_publish_ = std::move(on_publish); }
  /// After use_memory: handles the record as if a broker had delivered it, retrying without delays. Errors: ABORTED
  /// with the cause if the record became a dead letter; NOT_FOUND if no handler subscribes to its topic.
  Task<> deliver(kafka::Record record);
  /// For Service: without a broker, events travel by this transport. Call before open().
  void use_transport(std::shared_ptr<internal::Transport> transport) { transport_ = std::move(transport); }

 private:
  struct Subscription {
    std::string topic;
    std::string group;
    internal::ErasedHandler handler;
    SubscribeOptions options;
  };

  void add(Subscription subscription);
  Result<> check_database() const;
  Task<> store(sql::Transaction& tx, Result<OutgoingEvent> event);
  Task<> send(Result<OutgoingEvent> event);

  BusOptions options_;
  std::vector<Subscription> subscriptions_;
  std::vector<std::string> topics_;
  std::string topic_for_any_instance_;
  std::function<void(kafka::Record)> on_publish_;
  bool running_ = false;
  // A bus has an outbox of its own, so at most one of the next two is set.
  std::unique_ptr<Bus> bus_;
  std::unique_ptr<Outbox> outbox_;
  std::unique_ptr<internal::MemoryBus> memory_;
  std::shared_ptr<internal::Transport> transport_;
};

}  // namespace skerry::events
