// SPDX-License-Identifier: Apache-2.0
//
// Work queues on RabbitMQ: a lane is a queue, and a lease is an unacknowledged delivery.
#include <limits>
#include <list>

#include "skerry/amqp/client.h"
#include "skerry/async/scope.h"
#include "skerry/async/single_flight.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/queue/storage/storage.h"

namespace skerry::queue::internal {
namespace {

constexpr std::chrono::seconds kLeaderCheckTimeout{2};

Envelope unpack_message(amqp::Message message) {
  Envelope task{.id = std::move(message.message_id),
                .body = std::move(message.body),
                .content_type = std::move(message.content_type)};
  for (const amqp::Field& header : message.headers) {
    if (const auto* text = std::get_if<std::string>(&header.value)) read_header(task, header.name, *text);
  }
  return task;
}

// RabbitMQ names the first difference that it finds, and only in its text.
bool differs_in_an_argument(const Result<amqp::QueueStatus>& declared) {
  return !declared && declared.error().message().contains("inequivalent arg 'x-") &&
         !declared.error().message().contains("inequivalent arg 'x-queue-type'");
}

// AMQP tells neither a queue's arguments nor its policies, so only a queue with Skerry's arguments is known to be safe.
Task<amqp::QueueStatus> declare_lane(amqp::Client client, amqp::QueueSpec spec) {
  Result<amqp::QueueStatus> declared = co_await client.declare_queue(std::move(spec)).result();
  if (!differs_in_an_argument(declared)) co_return co_await std::move(declared);
  co_return Error(declared.error())
      .annotate(
          "the queue has other arguments than Skerry's, so it may drop tasks; move its tasks, delete it, and set "
          "limits by a policy");
}

class RabbitLease final : public Lease {
 public:
  RabbitLease(Lane from, amqp::Consumer& consumer, amqp::Delivery delivery)
      : consumer_(consumer), delivery_(std::move(delivery)) {
    lane = from;
    task = unpack_message(std::move(delivery_.message()));
    interrupted = delivery_.redelivered();
  }

  bool is_held() const override { return delivery_.is_held(); }
  Task<> finish() override {
    delivery_.ack();
    co_return;
  }
  Task<> record_finish() override { return consumer_.flush(); }

 private:
  amqp::Consumer& consumer_;
  amqp::Delivery delivery_;
};

class RabbitStorage final : public Storage {
 public:
  RabbitStorage(amqp::Client client, std::chrono::milliseconds timeout, const std::string& name, bool quorum)
      : Storage(name), client_(std::move(client)), timeout_(timeout), quorum_(quorum) {}

  std::string_view system() const override { return "rabbitmq"; }
  std::unique_ptr<Subscription> subscribe(const WorkOptions& options) override;

  Task<> put(Lane lane, Envelope task) override {
    amqp::Message message{.routing_key = name_of(lane)};
    write_headers(task, [&](std::string_view name, std::string value) {
      message.headers.push_back({std::string(name), std::move(value)});
    });
    message.body = std::move(task.body);
    message.message_id = std::move(task.id);
    message.content_type = std::move(task.content_type);
    const auto deadline = steady_now() + timeout_;
    for (Backoff backoff;;) {
      const Result<> published = co_await client_.publish(message).result();
      if (published) co_return;
      // A quorum queue also refuses messages while it is being created or has no leader.
      const Code code = published.error().code();
      if ((code != Code::kNotFound && code != Code::kResourceExhausted) || steady_now() >= deadline)
        co_await explain(lane, published.error());
      if (code == Code::kNotFound) {
        co_await declarations_.run(lane.suffix,
                                   [client = client_, spec = spec_of(lane)] { return declare_lane(client, spec); });
      }
      co_await sleep(backoff.next());
    }
  }

  Task<> sweep_dead(std::size_t limit, Visitor visit) override {
    // The tasks that one sweep holds are invisible to another.
    const Mutex::Guard guard = co_await sweeping_.lock();
    const amqp::QueueStatus status = co_await declare(kDeadLane);
    std::vector<amqp::Delivery> kept;
    for (std::size_t left = std::min<std::size_t>(limit, status.messages); left > 0; --left) {
      std::optional<amqp::Delivery> delivery = co_await client_.get(name_of(kDeadLane));
      if (!delivery) break;
      const Verdict verdict = co_await visit(unpack_message(std::move(delivery->message())));
      if (verdict.remove) {
        delivery->ack();
      } else {
        kept.push_back(*std::move(delivery));
      }
      if (verdict.last) break;
    }
    if (!kept.empty()) co_await requeue_dead(std::move(kept));
  }

  Task<amqp::Consumer> consume(Lane lane, std::uint32_t prefetch) {
    const amqp::ConsumeOptions options{.prefetch = static_cast<std::uint16_t>(prefetch), .resubscribe = false};
    Result<amqp::Consumer> consumer = co_await client_.consume(name_of(lane), options).result();
    if (!consumer) co_await explain(lane, consumer.error());
    co_return *std::move(consumer);
  }

  Task<amqp::QueueStatus> declare(Lane lane) { return declare_lane(client_, spec_of(lane)); }

 private:
  // Always fails. A quorum queue without a leader looks empty and unused, and answers neither publishers nor consumers.
  Task<> explain(Lane lane, Error error) {
    if (!quorum_ || error.code() != Code::kUnavailable || !error.message().contains("did not respond")) co_await error;
    const auto status = co_await with_timeout(kLeaderCheckTimeout, client_.queue_status(name_of(lane))).result();
    if (!status || status->messages > 0 || status->consumers > 0) co_await error;
    co_await Error::unavailable(
        "RabbitMQ answers, but its quorum queue {0} seems to have no leader: start the nodes that are down. If none "
        "is, the queue has lost its tasks, as when RabbitMQ 3.10 is killed just after creating it: run `rabbitmqctl "
        "delete_queue {0}` and push them again",
        name_of(lane));
  }

  amqp::QueueSpec spec_of(Lane lane) const {
    amqp::QueueSpec spec{.name = name_of(lane), .quorum = quorum_};
    // By default, RabbitMQ 4 drops a message after 20 deliveries.
    if (quorum_) spec.arguments.push_back({"x-delivery-limit", std::int64_t{std::numeric_limits<std::int32_t>::max()}});
    return spec;
  }

  // Requeueing has no reply, so this watches the queue's length. Otherwise the next sweep could miss tasks.
  Task<> requeue_dead(std::vector<amqp::Delivery> deliveries) {
    amqp::QueueStatus status = co_await client_.queue_status(name_of(kDeadLane));
    const std::size_t expected = status.messages + deliveries.size();
    for (amqp::Delivery& delivery : deliveries) delivery.requeue();
    const auto deadline = steady_now() + kHandBackTimeout;
    for (Backoff backoff; status.messages < expected && steady_now() < deadline;) {
      co_await sleep(backoff.next());
      status = co_await client_.queue_status(name_of(kDeadLane));
    }
  }

  const amqp::Client client_;
  const std::chrono::milliseconds timeout_;
  const bool quorum_;
  Mutex sweeping_;
  SingleFlight<std::string_view, amqp::QueueStatus> declarations_;
};

class RabbitSubscription final : public Subscription {
 public:
  RabbitSubscription(RabbitStorage& storage, std::uint32_t concurrency)
      : storage_(storage), concurrency_(concurrency) {}

  Task<> deliver(Start start) override {
    std::vector<Task<amqp::QueueStatus>> declarations;
    for (const Lane lane : kConsumedLanes) declarations.push_back(storage_.declare(lane));
    co_await all(std::move(declarations));
    // RabbitMQ drops a connection that subscribes to a quorum queue which another one is still creating. So the lanes
    // with due tasks come last, and no task starts before all subscriptions exist.
    for (auto lane = kConsumedLanes.rbegin(); lane != kConsumedLanes.rend(); ++lane) {
      amqp::Consumer consumer = co_await storage_.consume(*lane, lane_capacity(*lane, concurrency_));
      consumers_.push_front({*lane, std::move(consumer)});
    }
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (LaneConsumer& entry : consumers_) scope.go([&entry, &start] { return pass_on(entry, start); });
      co_return;
    });
  }

  Task<> stop_delivery(Start start) override {
    for (LaneConsumer& entry : consumers_) entry.consumer.cancel();
    for (LaneConsumer& entry : consumers_) co_await pass_on(entry, start);
  }

  Task<> release() override {
    std::list<LaneConsumer> closing = std::exchange(consumers_, {});
    for (LaneConsumer& entry : closing) (void)co_await entry.consumer.flush().result();
  }

 private:
  struct LaneConsumer {
    Lane lane;
    amqp::Consumer consumer;
  };

  static Task<> pass_on(LaneConsumer& entry, Start& start) {
    while (std::optional<amqp::Delivery> delivery = co_await entry.consumer.receive()) {
      start(std::make_unique<RabbitLease>(entry.lane, entry.consumer, *std::move(delivery)));
    }
  }

  RabbitStorage& storage_;
  const std::uint32_t concurrency_;
  std::list<LaneConsumer> consumers_;
};

std::unique_ptr<Subscription> RabbitStorage::subscribe(const WorkOptions& options) {
  return std::make_unique<RabbitSubscription>(*this, options.concurrency);
}

class RabbitBroker final : public Broker {
 public:
  RabbitBroker(amqp::Client client, std::chrono::milliseconds timeout)
      : client_(std::move(client)), timeout_(timeout) {}
  Task<> close() override { return client_.close(); }

 private:
  std::unique_ptr<Storage> storage(const std::string& name, QueueOptions options) override {
    return std::make_unique<RabbitStorage>(client_, timeout_, name, options.quorum);
  }

  const amqp::Client client_;
  const std::chrono::milliseconds timeout_;
};

}  // namespace

Result<std::shared_ptr<Broker>> make_rabbitmq_broker(const BrokerOptions& options) {
  Result<amqp::Client> client =
      amqp::Client::make({.url = options.amqp, .name = options.name, .timeout = options.timeout});
  if (!client) return fail(std::move(client));
  return std::make_shared<RabbitBroker>(*std::move(client), options.timeout);
}

}  // namespace skerry::queue::internal
