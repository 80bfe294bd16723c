// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/admin.h"

#include <sys/resource.h>

#include <algorithm>

#include "skerry/async/sleep.h"
#include "skerry/base/defer.h"
#include "skerry/kafka/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry::kafka {
namespace {

using namespace std::chrono_literals;

class AdminTest : public ::testing::Test {
 protected:
  Task<std::shared_ptr<Admin>> make_admin() { return Admin::create({.connection = cluster_.connection()}); }
  testing::Cluster cluster_;
};

TEST(Admin, a_shortage_of_descriptors_is_an_error) {
  run([]() -> Task<> {
    rlimit usual{};
    EXPECT_EQ(::getrlimit(RLIMIT_NOFILE, &usual), 0);
    const rlimit none{.rlim_cur = 0, .rlim_max = usual.rlim_max};
    const Defer restore([&usual] { (void)::setrlimit(RLIMIT_NOFILE, &usual); });
    EXPECT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
    const AdminOptions options{.connection = {.brokers = "127.0.0.1:1"}};
    const auto admin = co_await Admin::create(options).result();
    EXPECT_TRUE(!admin && admin.error().code() == Code::kUnavailable);
  });
}

TEST_F(AdminTest, describes_topics) {
  const std::string topic = cluster_.new_topic("described", 3);
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    const TopicDescription description = co_await admin->topic(topic);
    EXPECT_EQ(description.name, topic);
    EXPECT_EQ(description.partitions.size(), 3u);
    EXPECT_EQ(description.partitions.at(2).partition, 2);
    EXPECT_GE(description.partitions.at(2).leader, 0);
    EXPECT_EQ(description.partitions.at(2).replicas, description.partitions.at(2).in_sync_replicas);
    const std::vector<TopicDescription> all = co_await admin->topics();
    EXPECT_TRUE(std::ranges::is_sorted(all, {}, &TopicDescription::name));
    EXPECT_NE(std::ranges::find(all, description), all.end());
    const std::string unknown = testing::Cluster::unique("unknown");
    // Query twice to check that the first query did not create the topic.
    for (int i = 0; i < 2; ++i) {
      const Code code = co_await code_of(admin->topic(unknown));
      EXPECT_EQ(code, Code::kNotFound);
    }
  });
}

TEST_F(AdminTest, creates_grows_and_deletes_topics_if_supported) {
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    const TopicSpec spec{
        .name = testing::Cluster::unique("made"), .partitions = 2, .config = {{"retention.ms", "60000"}}};
    if (cluster_.is_mock()) {
      // The mock brokers have no controller, so the call times out waiting for one.
      auto impatient = co_await Admin::create({.connection = cluster_.connection(), .timeout = 100ms});
      const Code code = co_await code_of(impatient->create_topic(spec));
      EXPECT_EQ(code, Code::kDeadlineExceeded);
      co_return;
    }
    co_await admin->create_topic(spec);
    Code code = co_await code_of(admin->create_topic(spec));
    EXPECT_EQ(code, Code::kAlreadyExists);
    co_await admin->ensure_topic(spec);
    co_await admin->add_partitions(spec.name, 4);
    // A change reaches the brokers some time after the controller acknowledges it.
    while ((co_await admin->topic(spec.name)).partitions.size() != 4) co_await sleep(10ms);
    code = co_await code_of(admin->add_partitions(spec.name, 3));
    EXPECT_EQ(code, Code::kInvalidArgument);
    co_await admin->delete_topic(spec.name);
    code = co_await code_of(admin->delete_topic(spec.name));
    EXPECT_EQ(code, Code::kNotFound);
  });
}

TEST_F(AdminTest, rejects_invalid_requests) {
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    Code code = co_await code_of(admin->create_topic({.name = "zero", .partitions = 0}));
    EXPECT_EQ(code, Code::kInvalidArgument);
    code = co_await code_of(admin->add_partitions("t", 0));
    EXPECT_EQ(code, Code::kInvalidArgument);
    code = co_await code_of(Admin::create({.timeout = 0ms}));
    EXPECT_EQ(code, Code::kInvalidArgument);
  });
}

TEST_F(AdminTest, offset_queries_wait_for_a_leader_until_their_timeout) {
  testing::Cluster mock(testing::Cluster::Kind::kMock);
  const std::string topic = mock.new_topic("moving", 1);
  const auto lose_leader = [&](std::size_t requests) {
    mock.fail_next(testing::Api::kListOffsets, std::vector(requests, testing::Fault::kNotLeader));
  };
  run([&]() -> Task<> {
    auto admin = co_await Admin::create({.connection = mock.connection()});
    lose_leader(6);
    const Watermarks marks = co_await admin->watermarks({topic, 0});
    EXPECT_EQ(marks, (Watermarks{0, 0}));
    lose_leader(3);
    const std::int64_t offset = co_await admin->offset_at({topic, 0}, Timestamp());
    EXPECT_EQ(offset, 0);

    auto impatient = co_await Admin::create({.connection = mock.connection(), .timeout = 300ms});
    lose_leader(1000);
    const Code code = co_await code_of(impatient->watermarks({topic, 0}));
    EXPECT_TRUE(code == Code::kUnavailable || code == Code::kDeadlineExceeded);
  });
}

TEST_F(AdminTest, finds_positions_and_reads_ranges) {
  const std::string topic = cluster_.new_topic("range", 2);
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    auto producer = co_await make_producer(cluster_);
    Watermarks marks = co_await admin->watermarks({topic, 0});
    EXPECT_EQ(marks, (Watermarks{0, 0}));
    co_await send_numbers(producer, {topic, 0}, 0, 30);
    marks = co_await admin->watermarks({topic, 0});
    EXPECT_EQ(marks, (Watermarks{0, 30}));
    marks = co_await admin->watermarks({topic, 1});
    EXPECT_EQ(marks, (Watermarks{0, 0}));
    const Code code = co_await code_of(admin->watermarks({topic, 9}));
    EXPECT_EQ(code, Code::kInvalidArgument);

    auto read = [&](std::int64_t from, std::int64_t to, ReadLimits limits = {}) {
      return admin->read_range({topic, 0}, from, to, limits);
    };
    std::vector<Record> records = co_await read(10, 13);
    EXPECT_EQ(records.size(), 3u);
    EXPECT_EQ(records.at(0).offset, 10);
    EXPECT_EQ(records.at(2).value, "12");
    records = co_await read(-5, 1);
    EXPECT_EQ(records.size(), 1u);
    records = co_await read(25, 1'000);
    EXPECT_EQ(records.size(), 5u);
    records = co_await read(30, 40);
    EXPECT_TRUE(records.empty());
    records = co_await read(5, 5);
    EXPECT_TRUE(records.empty());
    records = co_await read(0, 30, {.max_records = 4});
    EXPECT_EQ(records.size(), 4u);
    records = co_await read(0, 30, {.max_bytes = 1});
    EXPECT_EQ(records.size(), 1u);
  });
}

TEST_F(AdminTest, reads_more_ranges_than_it_may_have_readers) {
  const std::string topic = cluster_.new_topic("readers", 1);
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    co_await send_numbers(co_await make_producer(cluster_), {topic, 0}, 0, 20);
    for (std::int64_t offset = 0; offset < 20; ++offset) {
      const std::vector<Record> records = co_await admin->read_range({topic, 0}, offset, offset + 1);
      EXPECT_EQ(records.size(), 1U);
      EXPECT_EQ(records.at(0).value, std::to_string(offset));
    }
  });
}

TEST_F(AdminTest, finds_offset_by_timestamp) {
  const std::string topic = cluster_.new_topic("times", 1);
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    auto producer = co_await make_producer(cluster_);
    const Timestamp start(1'700'000'000'000ms);
    for (int i = 0; i < 5; ++i) {
      co_await producer->send({.topic = topic, .value = "v", .timestamp = start + i * 1'000ms});
    }
    // The mock brokers ignore timestamps and find no match, which maps to the end offset.
    const std::int64_t at_third = co_await admin->offset_at({topic, 0}, start + 1'500ms);
    EXPECT_EQ(at_third, cluster_.is_mock() ? 5 : 2);
    const std::int64_t after_all = co_await admin->offset_at({topic, 0}, start + 1h);
    EXPECT_EQ(after_all, 5);
  });
}

TEST(AdminFaults, reads_the_offsets_of_a_group_whose_coordinator_has_moved) {
  testing::Cluster cluster(testing::Cluster::Kind::kMock);
  const std::string topic = cluster.new_topic("moved", 1);
  run([&]() -> Task<> {
    auto consumer = co_await Consumer::create(member_of(cluster, "group", topic));
    co_await next_event<Assigned>(consumer);
    const std::vector<PartitionOffset> offsets{{{topic, 0}, 3}};
    co_await consumer->commit(offsets);
    auto admin = co_await Admin::create({.connection = cluster.connection()});
    for (const std::string group : {"group", "other", "group"}) {
      // The consumer's own request for its offsets may take the first.
      cluster.fail_next(testing::Api::kOffsetFetch, {testing::Fault::kNotCoordinator, testing::Fault::kNotCoordinator});
      const std::vector<PartitionOffset> committed = co_await admin->committed(group);
      EXPECT_EQ(committed, group == "group" ? offsets : std::vector<PartitionOffset>());
    }
  });
}

TEST(AdminFaults, sets_the_offsets_of_a_group_whose_coordinator_has_moved) {
  testing::Cluster cluster(testing::Cluster::Kind::kMock);
  const std::vector<PartitionOffset> offsets{{{cluster.new_topic("moved", 1), 0}, 3}};
  run([&]() -> Task<> {
    // As in a file of properties that other tools use too.
    ConnectionOptions connection = cluster.connection();
    connection.properties = {{"group.id", "tool"}, {"enable.auto.commit", "true"}};
    auto admin = co_await Admin::create({.connection = connection});
    cluster.fail_next(testing::Api::kOffsetCommit, {testing::Fault::kNotCoordinator});
    co_await admin->set_committed("group", offsets);
    const std::vector<PartitionOffset> committed = co_await admin->committed("group");
    EXPECT_EQ(committed, offsets);
  });
}

TEST(AdminFaults, survives_the_return_of_a_coordinator_after_requests_have_timed_out) {
  testing::Cluster cluster(testing::Cluster::Kind::kMock);
  const std::vector<PartitionOffset> offsets{{{cluster.new_topic("outage", 1), 0}, 3}};
  run([&]() -> Task<> {
    auto admin = co_await Admin::create({.connection = cluster.connection(), .timeout = 300ms});
    cluster.take_down();
    for (int i = 0; i < 3; ++i) {
      const Code code = co_await code_of(admin->set_committed("group", offsets));
      EXPECT_EQ(code, Code::kDeadlineExceeded);
    }
    cluster.bring_up();
    co_await skerry::testing::eventually([&]() -> Task<bool> {
      const Result<> stored = co_await admin->set_committed("group", offsets).result();
      const auto committed = co_await admin->committed("group").result();
      co_return stored.has_value() && committed && *committed == offsets;
    });
  });
}

TEST_F(AdminTest, inspects_resets_and_deletes_groups_if_supported) {
  const std::string topic = cluster_.new_topic("groups", 2);
  const std::string group = testing::Cluster::unique("group");
  run([&]() -> Task<> {
    auto admin = co_await make_admin();
    if (cluster_.is_mock()) {
      const Result<std::vector<std::string>> unknown = co_await admin->groups().result();
      EXPECT_FALSE(unknown.has_value());
      co_return;
    }
    auto consumer = co_await Consumer::create(member_of(cluster_, group, topic));
    co_await next_event<Assigned>(consumer);
    co_await consumer->commit({{{topic, 1}, 3}});
    std::vector<PartitionOffset> committed = co_await admin->committed(group);
    EXPECT_EQ(committed, (std::vector<PartitionOffset>{{{topic, 1}, 3}}));
    const std::vector<std::string> groups = co_await admin->groups();
    EXPECT_NE(std::ranges::find(groups, group), groups.end());
    Code code = co_await code_of(admin->delete_group(group));
    EXPECT_EQ(code, Code::kFailedPrecondition);

    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await consumer->close(); });
      const Revoked revoked = co_await next_event<Revoked>(consumer);
      consumer->confirm(revoked);
    });
    co_await admin->set_committed(group, {{{topic, 0}, 1}, {{topic, 1}, 2}});
    committed = co_await admin->committed(group);
    EXPECT_EQ(committed, (std::vector<PartitionOffset>{{{topic, 0}, 1}, {{topic, 1}, 2}}));
    co_await admin->delete_group(group);
    committed = co_await admin->committed(group);
    EXPECT_TRUE(committed.empty());
    code = co_await code_of(admin->delete_group(group));
    EXPECT_EQ(code, Code::kNotFound);
  });
}

TEST_F(AdminTest, watermarks_time_out_when_the_known_leader_is_gone) {
  testing::Cluster mock(testing::Cluster::Kind::kMock);
  const TopicPartition partition{mock.new_topic("gone", 1), 0};
  run([&]() -> Task<> {
    auto admin = co_await Admin::create({.connection = mock.connection(), .timeout = 2s});
    co_await skerry::testing::eventually([&]() -> Task<bool> {
      const Result<Watermarks> marks = co_await admin->watermarks(partition).result();
      co_return marks.has_value();
    });
    mock.take_down();
    const Code code = co_await code_of(admin->watermarks(partition));
    EXPECT_TRUE(code == Code::kDeadlineExceeded || code == Code::kUnavailable);
  });
}

TEST_F(AdminTest, times_out_without_broker_and_fails_after_close) {
  testing::Cluster down(testing::Cluster::Kind::kMock);
  down.take_down();
  run([&]() -> Task<> {
    auto admin = co_await Admin::create({.connection = down.connection(), .timeout = 200ms});
    Result<std::vector<TopicDescription>> topics = co_await admin->topics().result();
    EXPECT_FALSE(topics.has_value());
    EXPECT_TRUE(topics.error().code() == Code::kDeadlineExceeded || topics.error().code() == Code::kUnavailable);
    Code code = co_await code_of(admin->create_topic({.name = "t"}));
    EXPECT_TRUE(code == Code::kDeadlineExceeded || code == Code::kUnavailable);
    // Closing also fails in-flight requests.
    auto patient = co_await Admin::create({.connection = down.connection(), .timeout = 60s});
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        const Code ended = co_await code_of(patient->create_topic({.name = "t"}));
        EXPECT_EQ(ended, Code::kUnavailable);
      });
      co_await yield();
      co_await patient->close();
    });
    code = co_await code_of(patient->create_topic({.name = "t"}));
    EXPECT_EQ(code, Code::kFailedPrecondition);
    code = co_await code_of(patient->topics());
    EXPECT_EQ(code, Code::kFailedPrecondition);
  });
}

}  // namespace
}  // namespace skerry::kafka
