// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/work_queues.h"
#include "skerry/amqp/client.h"
#include "skerry/async/sync.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

class RabbitWorkQueues final : public WorkQueues {
 public:
  using ListNames = std::function<Task<std::vector<std::string>>()>;

  RabbitWorkQueues(amqp::Client client, std::shared_ptr<queue::Broker> broker, ListNames list_names)
      : client_(std::move(client)), broker_(std::move(broker)), list_names_(std::move(list_names)) {}

  std::string_view system() const override { return "rabbitmq"; }

  Task<std::vector<QueueDepth>> depths() override {
    const std::vector<std::string> names = co_await list_names_();
    std::vector<QueueDepth> found;
    for (const std::string& name : names) {
      Result<QueueDepth> measured = co_await depth(name).result();
      if (measured || measured.error().code() != Code::kNotFound) found.push_back(co_await std::move(measured));
    }
    co_return found;
  }

  Task<QueueDepth> depth(std::string name) override {
    // While an action looks at the failed tasks, the broker does not count them.
    const Mutex::Guard guard = co_await acting_.lock();
    QueueDepth measured{.name = name};
    bool exists = false;
    for (const queue::internal::NamedLane& lane : queue::internal::lanes_of(name)) {
      // Each lane is declared when it is first used.
      Result<amqp::QueueStatus> found = co_await client_.queue_status(lane.name).result();
      if (!found && found.error().code() == Code::kNotFound) continue;
      const amqp::QueueStatus status = co_await std::move(found);
      exists = true;
      using enum queue::internal::LaneRole;
      (lane.role == kDue       ? measured.waiting
       : lane.role == kDelayed ? measured.delayed
                               : measured.failed) += status.messages;
      if (lane.name == name) measured.workers = status.consumers;
    }
    if (!exists) co_return Error::not_found("RabbitMQ has no work queue {}", name);
    co_return measured;
  }

  Task<> with_failed_tasks(std::string name, Action action) override {
    const QueueDepth measured = co_await depth(name);
    if (measured.failed == 0) co_return;
    const Mutex::Guard guard = co_await acting_.lock();
    // AMQP does not reveal the type of a queue, but refuses a declaration with the wrong one before anything changes.
    queue::internal::UntypedQueue quorum(broker_, name, {.quorum = true});
    Result<> acted = co_await action(quorum).result();
    if (acted || acted.error().code() != Code::kFailedPrecondition) co_return co_await std::move(acted);
    queue::internal::UntypedQueue classic(broker_, name, {.quorum = false});
    co_await action(classic);
  }

  Task<> close() override {
    co_await broker_->close();
    co_await client_.close();
  }

 private:
  const amqp::Client client_;
  const std::shared_ptr<queue::Broker> broker_;
  const ListNames list_names_;
  Mutex acting_;
};

}  // namespace

Result<std::shared_ptr<WorkQueues>> rabbitmq_work_queues(const std::string& url,
                                                         std::function<Task<std::vector<std::string>>()> list_names,
                                                         const std::string& client_name) {
  Result<amqp::Client> client =
      amqp::Client::make({.url = url, .name = client_name, .timeout = kOperatorBrokerTimeout});
  if (!client) return fail(std::move(client));
  Result<std::shared_ptr<queue::Broker>> broker =
      queue::Broker::make({.amqp = url, .name = client_name, .timeout = kOperatorBrokerTimeout});
  if (!broker) return fail(std::move(broker));
  return std::make_shared<RabbitWorkQueues>(*std::move(client), *std::move(broker), std::move(list_names));
}

}  // namespace skerry::platform
