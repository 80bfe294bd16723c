// SPDX-License-Identifier: Apache-2.0
//
// The dashboard's view of work queues on RabbitMQ.
#include "tests/conformance/amqp/helpers.h"

#include "platform/operations/queues/work_queues.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"

namespace skerry::conformance {
namespace {

using queue::internal::UntypedQueue;

Task<> until_failed(platform::WorkQueues& queues, std::string name, std::int64_t count) {
  while (true) {
    const platform::QueueDepth depth = co_await queues.depth(name);
    if (depth.failed == count && depth.workers == 1) co_return;
    co_await sleep(20ms);
  }
}

Task<> operate_queue(std::string name, bool quorum) {
  const queue::BrokerOptions options{.amqp = rabbitmq().url()};
  const std::shared_ptr<queue::Broker> broker = co_await queue::Broker::make(options);
  UntypedQueue tasks(broker, name, {.quorum = quorum});
  const std::vector<std::string> candidates{name, "no-such-queue"};
  const std::shared_ptr<platform::WorkQueues> queues = co_await platform::rabbitmq_work_queues(
      rabbitmq().url(), [&]() -> Task<std::vector<std::string>> { co_return candidates; });
  for (const char* body : {"1", "2", "3"}) (void)co_await tasks.push(body, "application/json", {});
  std::vector<platform::QueueDepth> depths = co_await queues->depths();
  EXPECT_EQ(to_json(depths), fmt::format(R"([{{"name":"{}","waiting":3,"delayed":0,"failed":0,"workers":0}}])", name));

  const auto refuse = [](std::string_view, queue::Attempt) -> Task<> { co_await Error::invalid_argument("no"); };
  co_await race(tasks.work(refuse, {}), until_failed(*queues, name, 3));
  std::vector<queue::DeadTask> failed;
  co_await queues->with_failed_tasks(name, [&](UntypedQueue& dead) -> Task<> {
    failed = co_await dead.dead_tasks(10);
    co_await dead.remove_dead(failed.at(0).id, /*redrive=*/true);
    const std::size_t discarded = co_await dead.discard_all();
    EXPECT_EQ(discarded, 2U);
  });
  EXPECT_EQ(failed.size(), 3U);
  EXPECT_EQ(failed.at(0).content_type, "application/json");
  depths = co_await queues->depths();
  EXPECT_EQ(depths.at(0).waiting, 1);
  EXPECT_EQ(depths.at(0).failed, 0);
  co_await expect_error(queues->depth("no-such-queue"), Code::kNotFound);
  co_await queues->close();
  co_await broker->close();
}

TEST(QueueOperations, measure_redrive_and_discard_without_knowing_the_type_of_the_queue) {
  rabbitmq();
  run_test([] { return operate_queue("operated-quorum", true); });
  run_test([] { return operate_queue("operated-classic", false); });
}

}  // namespace
}  // namespace skerry::conformance
