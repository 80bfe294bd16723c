// SPDX-License-Identifier: Apache-2.0
//
// Pausing at any time never loses or duplicates records, and rebalances never lose paused records.
#include <map>
#include <random>

#include "skerry/kafka/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry::kafka {
namespace {

using namespace std::chrono_literals;

constexpr int kPartitions = 3;

TEST(ConsumerPause, returns_no_records_until_resumed) {
  testing::Cluster cluster;
  const std::string topic = cluster.new_topic("pause", 2);
  run([&]() -> Task<> {
    auto producer = co_await make_producer(cluster);
    co_await send_numbers(producer, {topic, 0}, 0, 100);
    auto consumer = co_await Consumer::create(member_of(cluster, testing::Cluster::unique("group"), topic));
    std::vector<std::string> values = co_await next_values(consumer, 10);
    consumer->pause({{topic, 0}, {"not assigned", 1}});
    EXPECT_TRUE(consumer->lag().at(0).paused);
    // The other partition keeps delivering.
    co_await send_numbers(producer, {topic, 1}, 0, 50);
    for (int i = 0; i < 50; ++i) {
      const Record record = co_await next_record(consumer);
      EXPECT_EQ(record.partition, 1);
    }
    consumer->resume({{topic, 0}});
    values = co_await next_values(consumer, 90);
    EXPECT_EQ(values, numbers(10, 100));
  });
}

TEST(ConsumerPause, resume_wakes_waiting_receiver) {
  testing::Cluster cluster;
  const std::string topic = cluster.new_topic("resume", 1);
  run([&]() -> Task<> {
    auto producer = co_await make_producer(cluster);
    auto consumer = co_await Consumer::create(member_of(cluster, testing::Cluster::unique("group"), topic));
    co_await next_event<Assigned>(consumer);
    consumer->pause({{topic, 0}});
    co_await send_numbers(producer, {topic, 0}, 0, 1);
    co_await eventually([&] { return consumer->lag().at(0).end == 1; });
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        const Record record = co_await next_record(consumer);
        EXPECT_EQ(record.value, "0");
      });
      co_await yield();
      consumer->resume({{topic, 0}});
    });
  });
}

TEST(ConsumerPause, returns_each_record_once_and_in_order_under_random_pauses) {
  testing::Cluster cluster;
  const std::string topic = cluster.new_topic("random", kPartitions);
  const auto seed = static_cast<unsigned>(::testing::UnitTest::GetInstance()->random_seed());
  SCOPED_TRACE(::testing::Message() << "GTEST_RANDOM_SEED=" << seed);
  run([&]() -> Task<> {
    constexpr int kRecords = 2'000;
    std::mt19937 random(seed);
    auto producer = co_await make_producer(cluster);
    ConsumerOptions options = member_of(cluster, testing::Cluster::unique("group"), topic);
    options.max_prefetch_bytes = 2'048;  // makes prefetching stop and restart many times
    auto consumer = co_await Consumer::create(std::move(options));
    co_await next_event<Assigned>(consumer);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int p = 0; p < kPartitions; ++p) {
        scope.go([&, p]() -> Task<> {
          for (int i = 0; i < kRecords; i += 50) co_await send_numbers(producer, {topic, p}, i, i + 50);
        });
      }
      std::map<int, int> next;
      std::map<int, bool> paused;
      for (int taken = 0; taken < kPartitions * kRecords; ++taken) {
        const Record record = co_await next_record(consumer);
        const int partition = *record.partition;
        EXPECT_FALSE(paused[partition]) << "partition " << partition;
        EXPECT_EQ(record.offset, next[partition]);
        EXPECT_EQ(record.value, std::to_string(next[partition]));
        ++next[partition];
        if (random() % 8 == 0) {
          // Leave at least one partition unpaused, or no record would arrive.
          const int chosen = static_cast<int>(random() % kPartitions);
          for (int p = 0; p < kPartitions; ++p) paused[p] = p != chosen && next[p] < kRecords && random() % 2 == 0;
          for (int p = 0; p < kPartitions; ++p) {
            if (paused[p] && next[chosen] < kRecords) {
              consumer->pause({{topic, p}});
            } else {
              paused[p] = false;
              consumer->resume({{topic, p}});
            }
          }
        }
        if (next[partition] == kRecords) {
          for (int p = 0; p < kPartitions; ++p) {
            paused[p] = false;
            consumer->resume({{topic, p}});
          }
        }
      }
    });
  });
}

}  // namespace
}  // namespace skerry::kafka
