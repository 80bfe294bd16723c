// SPDX-License-Identifier: Apache-2.0
//
// Work queues on RabbitMQ, as the dashboard and `skerry ctl` see them.
#include "tests/conformance/amqp/helpers.h"

#include "platform/operations/work_queues.h"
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

void expect_dlq_tasks(std::vector<std::string> words, int exit_code, std::string_view text) {
  words.insert(words.begin(), {SKERRY_QUEUE_BROKER, "ctl", "dlq", "tasks"});
  const CommandResult result = run_command(std::move(words), {.environment = {"SKERRY_AMQP=" + rabbitmq().url()}});
  EXPECT_EQ(result.exit_code, exit_code) << result.output;
  EXPECT_TRUE(result.output.contains(text)) << result.output;
}

TEST(QueueOperations, ctl_lists_shows_redrives_and_discards_dead_tasks) {
  rabbitmq();
  run_test([]() -> Task<> {
    const queue::BrokerOptions options{.amqp = rabbitmq().url()};
    const std::shared_ptr<queue::Broker> broker = co_await queue::Broker::make(options);
    const std::shared_ptr<platform::WorkQueues> queues = co_await platform::rabbitmq_work_queues(options.amqp, {});
    UntypedQueue tasks(broker, "by-ctl", {.quorum = false});
    for (const char* id : {"first", "second", "third"}) {
      const queue::PushOptions named{.id = id};
      (void)co_await tasks.push("[17]", "application/json", named);
    }
    const auto refuse = [](std::string_view, queue::Attempt) -> Task<> { co_await Error::invalid_argument("no"); };
    co_await race(tasks.work(refuse, {}), until_failed(*queues, "by-ctl", 3));
    co_await queues->close();
    co_await broker->close();
  });
  expect_dlq_tasks({"list"}, 2, "name one");
  expect_dlq_tasks({"list", "no-such-queue"}, 1, "has no work queue");
  expect_dlq_tasks({"list", "by-ctl"}, 0, "third");
  expect_dlq_tasks({"show", "by-ctl", "second"}, 0, "[17]");
  expect_dlq_tasks({"redrive", "by-ctl", "second", "unknown"}, 1, "redriven 1 dead task of by-ctl");
  expect_dlq_tasks({"show", "by-ctl", "second"}, 1, "has no dead task second");
  expect_dlq_tasks({"discard", "by-ctl", "--all"}, 0, "discarded 2 dead tasks");
  expect_dlq_tasks({"list", "by-ctl"}, 0, "no dead tasks");
}

}  // namespace
}  // namespace skerry::conformance
