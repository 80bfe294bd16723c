// SPDX-License-Identifier: Apache-2.0
//
// Topics, appends, committed offsets and producer ids, as a broker sees them.
#include "platform/kafka/log/log_store.h"

#include <gtest/gtest.h>

#include "platform/kafka/testing/log_fixture.h"
#include "skerry/base/clock.h"

namespace skerry::platform::kafka::log {
namespace {

void expect_error(const auto& result, ErrorCode error) {
  ASSERT_FALSE(result);
  EXPECT_TRUE(is_kafka_error(result.error(), error)) << result.error().to_string();
}

TEST(LogStore, creates_alters_and_deletes_topics) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    const Topic made = co_await store.create_topic({"orders", 3, {{"retention.ms", "1000"}}});
    EXPECT_EQ(made.partitions, 3);
    EXPECT_EQ(store.topic("orders"), made);
    const Topic more = co_await store.set_partitions("orders", 5);
    EXPECT_EQ(more.partitions, 5);
    const Topic configured = co_await store.set_configs("orders", {{"retention.bytes", "7"}});
    EXPECT_EQ(configured.configs, (TopicConfigs{{"retention.bytes", "7"}}));
    co_await store.create_topic({"a", 1, {}});
    EXPECT_EQ(store.topics().size(), 2u);
    EXPECT_EQ(store.topics().front().name, "a");
    co_await store.delete_topic("orders");
    EXPECT_EQ(store.topic("orders"), std::nullopt);
    const Topic again = co_await store.create_topic({"orders", 1, {}});
    EXPECT_NE(again.id, made.id);
  }));
}

TEST(LogStore, rejects_invalid_topics) {
  disk::MemoryDisk disk;
  const LogOptions options{.limits = {.max_topics = 2, .max_partitions = 10}};
  ASSERT_TRUE(run_store(disk, options, [](LogStore& store) -> Task<> {
    for (const std::string name : {"", ".", "..", "a/b", "a b", "ä"})
      expect_error(co_await store.create_topic({name, 1, {}}).result(), ErrorCode::kInvalidTopicException);
    expect_error(co_await store.create_topic({std::string(250, 'a'), 1, {}}).result(),
                 ErrorCode::kInvalidTopicException);
    expect_error(co_await store.create_topic({"a", 0, {}}).result(), ErrorCode::kInvalidPartitions);
    expect_error(co_await store.create_topic({"a", 1, {{"cleanup.policy", "archive"}}}).result(),
                 ErrorCode::kInvalidConfig);
    expect_error(co_await store.create_topic({"a", 11, {}}).result(), ErrorCode::kPolicyViolation);
    co_await store.create_topic({std::string(249, 'a'), 1, {}});
    co_await store.create_topic({"b", 1, {}});
    expect_error(store.check_topic({"b", 1, {}}), ErrorCode::kTopicAlreadyExists);
    expect_error(co_await store.create_topic({"b", 1, {}}).result(), ErrorCode::kTopicAlreadyExists);
    expect_error(co_await store.create_topic({"c", 1, {}}).result(), ErrorCode::kPolicyViolation);
    expect_error(co_await store.set_partitions("b", 1).result(), ErrorCode::kInvalidPartitions);
    expect_error(co_await store.set_partitions("b", 100).result(), ErrorCode::kPolicyViolation);
    expect_error(co_await store.set_partitions("none", 5).result(), ErrorCode::kUnknownTopicOrPartition);
    expect_error(co_await store.set_configs("none", {}).result(), ErrorCode::kUnknownTopicOrPartition);
    expect_error(co_await store.delete_topic("none").result(), ErrorCode::kUnknownTopicOrPartition);
  }));
}

TEST(LogStore, appends_give_consecutive_offsets_in_each_partition) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 2, {}});
    EXPECT_EQ((co_await store.append({"a", 0}, make_batch(3))).base_offset, 0);
    EXPECT_EQ((co_await store.append({"a", 0}, make_batch(1))).base_offset, 3);
    EXPECT_EQ((co_await store.append({"a", 1}, make_batch(1))).base_offset, 0);
    EXPECT_EQ(store.state({"a", 0})->high_watermark, 4);
    EXPECT_EQ(store.state({"a", 2}), std::nullopt);
    expect_error(co_await store.append({"a", 2}, make_batch(1)).result(), ErrorCode::kUnknownTopicOrPartition);
    expect_error(co_await store.append({"b", 0}, make_batch(1)).result(), ErrorCode::kUnknownTopicOrPartition);
  }));
}

TEST(LogStore, rejects_oversized_or_invalid_batches) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {{"max.message.bytes", "100"}}});
    co_await store.append({"a", 0}, make_batch(1, std::string(100 - kRecordBatchHeadBytes, 'x')));
    expect_error(co_await store.append({"a", 0}, make_batch(1, std::string(101 - kRecordBatchHeadBytes, 'x'))).result(),
                 ErrorCode::kMessageTooLarge);
    Batch cut = make_batch(1);
    cut.bytes.resize(kRecordBatchHeadBytes - 1);
    expect_error(co_await store.append({"a", 0}, cut).result(), ErrorCode::kInvalidRequest);
    EXPECT_EQ(store.state({"a", 0})->high_watermark, 1);
  }));
}

TEST(LogStore, pipelined_appends_keep_their_order) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [&](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    const int syncs_before = disk.syncs();
    std::vector<PendingAppends> pending;
    for (int i = 0; i < 100; ++i) {
      std::vector<AppendRequest> requests;
      requests.push_back({{"a", 0}, make_batch(1)});
      requests.push_back({{"none", 0}, make_batch(1)});
      pending.push_back(store.begin_append(std::move(requests)));
    }
    for (int i = 0; i < 100; ++i) {
      const auto results = co_await pending[static_cast<std::size_t>(i)].wait();
      EXPECT_EQ(results[0]->base_offset, i);
      expect_error(results[1], ErrorCode::kUnknownTopicOrPartition);
    }
    EXPECT_LE(disk.syncs() - syncs_before, 2) << "what waits together is made durable together";
  }));
}

TEST(LogStore, returns_original_offset_for_duplicate_batch) {
  disk::MemoryDisk disk;
  const auto send = [](LogStore& store, std::int32_t sequence) {
    return store.append({"a", 0}, producer_batch(5, sequence, 2));
  };
  ASSERT_TRUE(run_store(disk, {}, [&](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    for (int i = 0; i < 7; ++i) EXPECT_FALSE((co_await send(store, 2 * i)).duplicate);
    const Appended again = co_await send(store, 8);
    EXPECT_TRUE(again.duplicate);
    EXPECT_EQ(again.base_offset, 8);
    expect_error(co_await send(store, 16).result(), ErrorCode::kOutOfOrderSequenceNumber);
    expect_error(co_await send(store, 2).result(), ErrorCode::kDuplicateSequenceNumber);
    EXPECT_EQ((co_await store.append({"a", 0}, producer_batch(5, 0, 2, 1))).base_offset, 14);
    expect_error(co_await send(store, 14).result(), ErrorCode::kInvalidProducerEpoch);
  }));
  ASSERT_TRUE(run_store(disk, {}, [&](LogStore& store) -> Task<> {
    const Appended again = co_await store.append({"a", 0}, producer_batch(5, 0, 2, 1));
    EXPECT_TRUE(again.duplicate);
    EXPECT_EQ(again.base_offset, 14);
  }));
}

TEST(LogStore, returns_same_offset_for_concurrent_duplicates) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    std::vector<AppendRequest> requests;
    for (const std::int32_t sequence : {0, 1, 1, 2, 0, 4})
      requests.push_back({{"a", 0}, producer_batch(5, sequence, 1)});
    auto pending = store.begin_append(std::move(requests));
    const auto results = co_await pending.wait();
    EXPECT_EQ(results[1]->base_offset, 1);
    EXPECT_TRUE(results[2]->duplicate);
    EXPECT_EQ(results[2]->base_offset, 1);
    EXPECT_EQ(results[3]->base_offset, 2);
    EXPECT_EQ(results[4]->base_offset, 0);
    expect_error(results[5], ErrorCode::kOutOfOrderSequenceNumber);
    EXPECT_EQ(store.state({"a", 0})->high_watermark, 3);
  }));
}

TEST(LogStore, a_producer_that_was_never_seen_begins_with_sequence_zero) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    const ProducerId ours = co_await store.allocate_producer_id();
    expect_error(co_await store.append({"a", 0}, producer_batch(ours, 1, 1)).result(),
                 ErrorCode::kOutOfOrderSequenceNumber);
    // A producer whose id was issued by a previous store.
    const Appended foreign = co_await store.append({"a", 0}, producer_batch(ours + 1'000'000, 70, 1));
    EXPECT_EQ(foreign.base_offset, 0);
    co_await store.append({"a", 0}, producer_batch(ours, 0, 1));
    // The producer wrote to the deleted topic and does not know that it was recreated.
    co_await store.delete_topic("a");
    co_await store.create_topic({"a", 1, {}});
    co_await store.append({"a", 0}, producer_batch(ours, 1, 1));
  }));
}

TEST(LogStore, limits_producers_and_evicts_only_idle_ones) {
  disk::MemoryDisk disk;
  std::atomic<std::int64_t> clock = 1'000'000;
  LogOptions options{.limits = {.max_producers = 3, .min_producer_idle = std::chrono::milliseconds(1000)}};
  options.clock = [&] { return at(clock); };
  ASSERT_TRUE(run_store(disk, options, [&](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    for (ProducerId id = 1; id <= 3; ++id) co_await store.append({"a", 0}, producer_batch(id, 0, 1));
    expect_error(co_await store.append({"a", 0}, producer_batch(4, 0, 1)).result(), ErrorCode::kPolicyViolation);
    clock += 1000;
    co_await store.append({"a", 0}, producer_batch(1, 1, 1));
    co_await store.append({"a", 0}, producer_batch(4, 0, 1));
    EXPECT_EQ(store.counts().producers, 3u);
    EXPECT_TRUE((co_await store.append({"a", 0}, producer_batch(1, 1, 1))).duplicate) << "the active one is known";
  }));
}

TEST(LogStore, a_restart_with_lower_limits_loses_nothing) {
  disk::MemoryDisk disk;
  const std::vector<std::string> names{"a", "b", "c"};
  ASSERT_TRUE(run_store(disk, {}, [&](LogStore& store) -> Task<> {
    for (const std::string& name : names) {
      co_await store.create_topic({name, 1, {}});
      co_await store.append({name, 0}, producer_batch(1, 0, 1));
      const std::vector<OffsetCommit> offsets{{{name, 0}, 1, -1, ""}};
      co_await store.commit_offsets(name, offsets);
    }
  }));
  disk.restart(1);
  const LogOptions lower{
      .limits = {.max_topics = 1, .max_partitions = 1, .max_groups = 1, .max_offsets = 1, .max_producers = 1}};
  ASSERT_TRUE(run_store(disk, lower, [&](LogStore& store) -> Task<> {
    EXPECT_EQ(store.groups(), names);
    for (const std::string& name : names) {
      const Appended again = co_await store.append({name, 0}, producer_batch(1, 0, 1));
      EXPECT_TRUE(again.duplicate) << name;
      const std::vector<OffsetCommit> offsets{{{name, 0}, 2, -1, ""}};
      co_await store.commit_offsets(name, offsets);
    }
  }));
}

TEST(LogStore, never_reuses_producer_ids) {
  disk::MemoryDisk disk;
  std::set<ProducerId> given;
  for (int life = 0; life < 3; ++life) {
    ASSERT_TRUE(run_store(disk, {}, [&](LogStore& store) -> Task<> {
      for (int i = 0; i < 1500; ++i) EXPECT_TRUE(given.insert(co_await store.allocate_producer_id()).second);
    }));
    disk.restart(static_cast<std::uint32_t>(life));
  }
  EXPECT_GE(*given.begin(), 0);
}

TEST(LogStore, keeps_committed_offsets_of_groups) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 2, {}});
    co_await store.create_topic({"b", 1, {}});
    std::vector<OffsetCommit> offsets;
    offsets.push_back({{"a", 0}, 5, 3, "where I was, \xff\xfe"});
    offsets.push_back({{"b", 0}, 6, -1, ""});
    co_await store.commit_offsets("g", offsets);
    offsets[1].partition = {"a", 9};
    expect_error(co_await store.commit_offsets("h", offsets).result(), ErrorCode::kUnknownTopicOrPartition);
    EXPECT_EQ(store.groups(), std::vector<std::string>{"g"});
  }));
  disk.restart(1);
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    const auto committed = store.committed("g", {"a", 0});
    EXPECT_EQ(committed->offset, 5);
    EXPECT_EQ(committed->leader_epoch, 3);
    EXPECT_EQ(committed->metadata, "where I was, \xff\xfe") << "any bytes";
    EXPECT_EQ(store.committed("g").size(), 2u);
    EXPECT_EQ(store.committed("g", {"a", 1}), std::nullopt);
    co_await store.delete_topic("b");
    EXPECT_EQ(store.committed("g").size(), 1u);
    std::vector<TopicPartition> gone = {{"a", 0}};
    co_await store.delete_offsets("g", gone);
    EXPECT_TRUE(store.groups().empty());
    expect_error(co_await store.delete_group("g").result(), ErrorCode::kGroupIdNotFound);
  }));
}

TEST(LogStore, limits_offset_count_but_allows_updates) {
  disk::MemoryDisk disk;
  const LogOptions options{.limits = {.max_groups = 1, .max_offsets = 2}};
  ASSERT_TRUE(run_store(disk, options, [](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 3, {}});
    const auto commit = [&](std::string group, std::int32_t partition, std::string metadata = "") {
      std::vector<OffsetCommit> offsets(1);
      offsets[0] = {{"a", partition}, 1, -1, std::move(metadata)};
      return store.commit_offsets(std::move(group), std::move(offsets));
    };
    co_await commit("g", 0);
    co_await commit("g", 1);
    expect_error(co_await commit("g", 2).result(), ErrorCode::kPolicyViolation);
    expect_error(co_await commit("h", 0).result(), ErrorCode::kPolicyViolation);
    co_await commit("g", 1);
    expect_error(co_await commit("g", 0, std::string(5000, 'm')).result(), ErrorCode::kInvalidRequest);
  }));
}

TEST(LogStore, growing_offset_metadata_cannot_outgrow_a_checkpoint) {
  disk::MemoryDisk disk;
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    constexpr std::int32_t kPartitions = kMaxOffsetTableBytes / kMaxOffsetMetadataBytes;
    co_await store.create_topic({"a", kPartitions, {}});
    std::vector<OffsetCommit> offsets;
    for (std::int32_t i = 0; i < kPartitions; ++i) offsets.push_back({{"a", i}, 1, -1, ""});
    co_await store.commit_offsets("g", offsets);
    for (OffsetCommit& offset : offsets) offset.metadata.resize(kMaxOffsetMetadataBytes);
    expect_error(co_await store.commit_offsets("g", offsets).result(), ErrorCode::kPolicyViolation);
    offsets.resize(1);
    co_await store.commit_offsets("g", offsets);
  }));
}

TEST(LogStore, retention_begins_anew_after_a_restore) {
  disk::MemoryDisk disk;
  std::atomic<std::int64_t> clock = 1000;
  LogOptions options{.restored_at = at(1'000'000)};
  options.defaults.retention = options.offsets_retention = std::chrono::seconds(8);
  options.clock = [&] { return at(clock); };
  ASSERT_TRUE(run_store(disk, options, [&](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    co_await store.append({"a", 0}, make_batch(1));
    std::vector<OffsetCommit> offsets(1);
    offsets[0] = {{"a", 0}, 1, -1, ""};
    co_await store.commit_offsets("stopped", offsets);
    for (const bool is_kept : {true, false}) {
      clock = is_kept ? 1'008'000 : 1'008'001;
      co_await store.maintain();
      const auto newest = co_await store.find_newest({"a", 0});
      EXPECT_EQ(newest.has_value(), is_kept);
      EXPECT_EQ(store.groups().empty(), !is_kept);
    }
  }));
}

TEST(LogStore, a_clock_that_is_wrong_at_the_start_deletes_nothing) {
  disk::MemoryDisk disk;
  const Timestamp written = std::chrono::floor<std::chrono::milliseconds>(system_now()) - std::chrono::days(8);
  ASSERT_TRUE(run_store(disk, {}, [&](LogStore& store) -> Task<> {
    co_await store.create_topic({"a", 1, {}});
    Batch batch = make_batch(1);
    batch.max_timestamp = written;
    co_await store.append({"a", 0}, std::move(batch));
  }));
  disk.restart(1);
  ASSERT_TRUE(run_store(disk, {}, [](LogStore& store) -> Task<> {
    co_await store.maintain();
    EXPECT_EQ(store.state({"a", 0})->log_start_offset, 0);
  }));
}

class UnreadRecords : public ::testing::Test {
 protected:
  UnreadRecords() {
    options_.clock = [this] { return at(clock_); };
    options_.defaults.retention = options_.offsets_retention = std::chrono::seconds(8);
  }
  /// Writes five records to each of two partitions, of which the group "slow" has read two, and lets them expire.
  Task<> fall_behind(LogStore& store) {
    co_await store.create_topic({"a", 2, {}});
    for (int i = 0; i < 10; ++i) co_await store.append({"a", i % 2}, make_batch(1));
    co_await commit(store, 0, 2);
    clock_ += 1'000'000;
    co_await store.maintain();
  }
  static Task<> commit(LogStore& store, std::int32_t partition, Offset offset) {
    return store.commit_offsets("slow", {{{"a", partition}, offset, -1, ""}});
  }
  static std::vector<Offset> starts(const LogStore& store) {
    return {store.state({"a", 0})->log_start_offset, store.state({"a", 1})->log_start_offset};
  }

  disk::MemoryDisk disk_;
  std::atomic<std::int64_t> clock_ = 1000;
  LogOptions options_;
};

TEST_F(UnreadRecords, outlast_the_retention_and_keep_their_group) {
  ASSERT_TRUE(run_store(disk_, options_, [this](LogStore& store) -> Task<> {
    co_await fall_behind(store);
    EXPECT_EQ(starts(store), (std::vector<Offset>{2, 0}));
    EXPECT_EQ(store.groups().size(), 1U);
    co_await commit(store, 0, 5);
    co_await store.maintain();
    EXPECT_EQ(starts(store), (std::vector<Offset>{5, 0}));
    co_await store.set_configs("a", {{"retention.bytes", "0"}});
    co_await store.maintain();
    EXPECT_EQ(starts(store), (std::vector<Offset>{5, 5})) << "the topic has chosen a size";
  }));
}

TEST_F(UnreadRecords, make_the_topic_refuse_producers_at_their_limit) {
  options_.limits.max_unread_bytes = 1;
  ASSERT_TRUE(run_store(disk_, options_, [this](LogStore& store) -> Task<> {
    co_await fall_behind(store);
    const Result<Appended> refused = co_await store.append({"a", 0}, make_batch(1)).result();
    expect_error(refused, ErrorCode::kPolicyViolation);
    EXPECT_TRUE(!refused && refused.error().message().contains("consumer group slow"));
    co_await store.delete_group("slow");
    co_await store.maintain();
    EXPECT_EQ(starts(store), (std::vector<Offset>{5, 5}));
    co_await store.append({"a", 0}, make_batch(1));
  }));
}

TEST_F(UnreadRecords, are_not_kept_for_a_group_that_has_left_the_topic) {
  ASSERT_TRUE(Runtime({.workers = 1}).run([this]() -> Task<> {
    const auto store = co_await LogStore::open(disk_, "data", options_);
    const auto has_left = [](const std::string& group, const std::string& topic) {
      return group == "slow" && topic == "a";
    };
    std::ignore = co_await with_scope([&](Scope& scope) -> Task<> {
                    scope.go([&] { return store->run(nullptr, has_left); });
                    co_await fall_behind(*store);
                    scope.cancel();
                  }).result();
    EXPECT_EQ(starts(*store), (std::vector<Offset>{5, 5}));
  }));
}

TEST(LogStore, expires_offsets_of_empty_groups) {
  disk::MemoryDisk disk;
  std::atomic<std::int64_t> clock = 1'000'000;
  LogOptions options{.offsets_retention = std::chrono::milliseconds(8000)};
  options.clock = [&] { return at(clock); };
  Runtime runtime({.workers = 1});
  ASSERT_TRUE(runtime.run([&]() -> Task<> {
    auto store = co_await LogStore::open(disk, "data", options);
    std::set<std::string> active = {"living"};
    std::ignore =
        co_await with_scope([&](Scope& scope) -> Task<> {
          scope.go([&] { return store->run([&](const std::string& group) { return active.contains(group); }); });
          co_await store->create_topic({"a", 1, {}});
          std::vector<OffsetCommit> offsets(1);
          offsets[0] = {{"a", 0}, 1, -1, ""};
          co_await store->commit_offsets("living", offsets);
          co_await store->commit_offsets("dead", offsets);
          clock += 7000;
          co_await store->maintain();
          EXPECT_EQ(store->groups().size(), 2u);
          clock += 2000;
          co_await store->maintain();
          EXPECT_EQ(store->groups(), std::vector<std::string>{"living"});
          active.clear();
          clock += 5000;
          co_await store->maintain();
          EXPECT_EQ(store->groups().size(), 1u) << "its time begins when its last member leaves";
          clock += 4000;
          co_await store->maintain();
          EXPECT_TRUE(store->groups().empty());
          scope.cancel();
        }).result();
  }));
}

}  // namespace
}  // namespace skerry::platform::kafka::log
