// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/keyed_dispatcher.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace skerry::events::internal {
namespace {

using std::chrono::milliseconds;

const kafka::TopicPartition kFirst{.topic = "t", .partition = 0};
const kafka::TopicPartition kSecond{.topic = "t", .partition = 1};
const Moment kNow = Moment(milliseconds(1'000'000));

kafka::Record record(std::int64_t offset, std::optional<std::string> key, std::int32_t partition = 0) {
  return {.topic = "t", .partition = partition, .offset = offset, .key = std::move(key)};
}

std::vector<std::int64_t> take_all(KeyedDispatcher& dispatcher, Moment now = kNow) {
  std::vector<std::int64_t> offsets;
  while (const auto delivery = dispatcher.take(now)) offsets.push_back(delivery->record.offset);
  return offsets;
}

TEST(KeyedDispatcher, runs_sequentially_per_key_and_concurrently_across_keys) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, "a"));
  dispatcher.push(record(1, "a"));
  dispatcher.push(record(2, "b"));
  const auto first = dispatcher.take(kNow);
  EXPECT_EQ(first->record.offset, 0);
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{2}));
  dispatcher.finish(*first);
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{1}));
}

TEST(KeyedDispatcher, a_retry_that_is_always_due_does_not_starve_new_events_of_its_key) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  const auto sweep = [&] { dispatcher.push_parked({.record = record(0, "a"), .queued = true}, /*last=*/true); };
  sweep();
  dispatcher.push(record(1, "a"));
  dispatcher.push(record(2, "a"));
  std::vector<std::int64_t> taken;
  for (int i = 0; i < 4; ++i) {
    const auto delivery = dispatcher.take(kNow);
    ASSERT_TRUE(delivery);
    taken.push_back(delivery->record.offset);
    sweep();
    dispatcher.finish(*delivery);
  }
  EXPECT_EQ(taken, (std::vector<std::int64_t>{0, 1, 2, 0}));
}

TEST(KeyedDispatcher, does_not_order_keyless_records) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, std::nullopt));
  dispatcher.push(record(1, std::nullopt));
  dispatcher.push(record(2, ""));
  dispatcher.push(record(3, ""));
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{0, 1, 2}));
}

kafka::Record written_at(std::int64_t ms, kafka::Record record) {
  record.timestamp = kafka::Timestamp(milliseconds(ms));
  return record;
}

/// Takes and finishes one delivery after another.
std::vector<std::int64_t> finish_all(KeyedDispatcher& dispatcher, Moment now) {
  std::vector<std::int64_t> offsets;
  while (const auto delivery = dispatcher.take(now)) {
    EXPECT_FALSE(dispatcher.take(now));
    offsets.push_back(delivery->record.offset);
    dispatcher.finish(*delivery);
  }
  return offsets;
}

TEST(KeyedDispatcher, runs_a_key_of_two_partitions_one_at_a_time_and_oldest_first) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.assign(kSecond);
  dispatcher.push(written_at(30, record(0, "a", 1)));
  dispatcher.push(written_at(20, record(7, "a", 0)));
  dispatcher.push(written_at(10, record(8, "a", 0)));
  EXPECT_EQ(finish_all(dispatcher, kNow), (std::vector<std::int64_t>{7, 8, 0}));
}

TEST(KeyedDispatcher, revoking_one_partition_of_a_key_leaves_the_records_of_the_other) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.assign(kSecond);
  dispatcher.push(record(7, "a", 0));
  dispatcher.push(record(0, "a", 1));
  dispatcher.retry(*dispatcher.take(kNow), kNow + milliseconds(5));
  dispatcher.revoke(kFirst);
  dispatcher.remove(kFirst);
  const auto other = dispatcher.take(kNow);
  EXPECT_EQ(other->record.where(), kSecond);
  EXPECT_FALSE(dispatcher.take(kNow + milliseconds(5)));
  dispatcher.finish(*other);
}

TEST(KeyedDispatcher, a_key_that_has_moved_waits_until_its_unfinished_records_are_read_again) {
  for (const bool read_again : {true, false}) {
    KeyedDispatcher dispatcher({});
    dispatcher.assign(kFirst);
    for (const std::int64_t offset : {7, 8}) dispatcher.push(written_at(offset, record(offset, "a", 0)));
    dispatcher.retry(*dispatcher.take(kNow), kNow + milliseconds(5));
    dispatcher.revoke(kFirst);
    dispatcher.remove(kFirst);
    dispatcher.assign(kFirst);
    dispatcher.assign(kSecond);
    dispatcher.push(written_at(30, record(0, "a", 1)));
    EXPECT_FALSE(dispatcher.take(kNow));
    if (read_again) {
      for (const std::int64_t offset : {7, 8}) dispatcher.push(written_at(offset, record(offset, "a", 0)));
      EXPECT_EQ(finish_all(dispatcher, kNow + kMaxRereadDelay / 2), (std::vector<std::int64_t>{7, 8, 0}));
    } else {
      EXPECT_EQ(finish_all(dispatcher, kNow + kMaxRereadDelay), (std::vector<std::int64_t>{0}));
    }
  }
}

TEST(KeyedDispatcher, runs_no_more_than_the_limit) {
  KeyedDispatcher dispatcher({.max_parallel = 2});
  dispatcher.assign(kFirst);
  for (int i = 0; i < 4; ++i) dispatcher.push(record(i, std::to_string(i)));
  const auto first = dispatcher.take(kNow);
  EXPECT_TRUE(dispatcher.take(kNow).has_value());
  EXPECT_FALSE(dispatcher.take(kNow).has_value());
  EXPECT_EQ(dispatcher.running(), 2u);
  dispatcher.finish(*first);
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{2}));
}

TEST(KeyedDispatcher, commits_up_to_the_lowest_record_that_is_not_done) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(5, "a"));
  dispatcher.push(record(6, "b"));
  const auto low = dispatcher.take(kNow);
  const auto high = dispatcher.take(kNow);
  dispatcher.finish(*high);
  EXPECT_TRUE(dispatcher.take_commits().empty());
  dispatcher.finish(*low);
  EXPECT_EQ(dispatcher.take_commits(), (std::vector<kafka::PartitionOffset>{{kFirst, 7}}));
  EXPECT_TRUE(dispatcher.take_commits().empty());
}

TEST(KeyedDispatcher, pending_retry_blocks_only_its_own_key) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, "a"));
  dispatcher.push(record(1, "a"));
  dispatcher.push(record(2, "b"));
  auto failed = dispatcher.take(kNow);
  failed->attempts = 1;
  dispatcher.retry(*std::move(failed), kNow + milliseconds(100));
  EXPECT_EQ(dispatcher.next_retry(), kNow + milliseconds(100));
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{2}));
  EXPECT_FALSE(dispatcher.take(kNow + milliseconds(99)).has_value());
  const auto again = dispatcher.take(kNow + milliseconds(100));
  ASSERT_TRUE(again.has_value());
  EXPECT_EQ(again->record.offset, 0);
  EXPECT_EQ(again->attempts, 1u);
  EXPECT_EQ(dispatcher.next_retry(), std::nullopt);
}

TEST(KeyedDispatcher, pauses_a_full_partition_until_half_of_it_is_done) {
  KeyedDispatcher dispatcher({.max_parallel = 10, .max_queued = 4});
  dispatcher.assign(kFirst);
  dispatcher.assign(kSecond);
  dispatcher.push(record(0, "x", 1));
  for (int i = 0; i < 4; ++i) {
    EXPECT_TRUE(dispatcher.take_pauses().empty());
    dispatcher.push(record(i, std::to_string(i)));
  }
  EXPECT_EQ(dispatcher.take_pauses(), (std::vector<kafka::TopicPartition>{kFirst}));
  std::vector<Delivery> running;
  while (auto delivery = dispatcher.take(kNow)) running.push_back(*std::move(delivery));
  std::erase_if(running, [](const Delivery& delivery) { return delivery.record.partition == 1; });
  dispatcher.finish(running[0]);
  EXPECT_TRUE(dispatcher.take_resumes().empty());
  dispatcher.finish(running[1]);
  EXPECT_EQ(dispatcher.take_resumes(), (std::vector<kafka::TopicPartition>{kFirst}));
}

TEST(KeyedDispatcher, pauses_partition_at_uncommitted_limit) {
  KeyedDispatcher dispatcher({.max_parallel = 10, .max_queued = 5, .max_uncommitted = 8});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, "stuck"));
  const auto stuck = dispatcher.take(kNow);
  for (int i = 1; i < 8; ++i) {
    EXPECT_TRUE(dispatcher.take_pauses().empty());
    dispatcher.push(record(i, "k"));
    dispatcher.finish(*dispatcher.take(kNow));
  }
  dispatcher.push(record(8, "k"));
  EXPECT_EQ(dispatcher.take_pauses(), (std::vector<kafka::TopicPartition>{kFirst}));
  dispatcher.finish(*stuck);
  EXPECT_EQ(dispatcher.take_resumes(), (std::vector<kafka::TopicPartition>{kFirst}));
}

TEST(KeyedDispatcher, revoke_drops_queued_and_finishes_running_deliveries) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.assign(kSecond);
  dispatcher.push(record(0, "a"));
  dispatcher.push(record(1, "a"));
  dispatcher.push(record(2, "b"));
  dispatcher.push(record(0, "c", 1));
  const auto running = dispatcher.take(kNow);
  dispatcher.revoke(kFirst);
  EXPECT_EQ(dispatcher.running(kFirst), 1u);
  EXPECT_EQ(dispatcher.partitions(), (std::vector<kafka::TopicPartition>{kSecond}));
  const auto other = dispatcher.take(kNow);
  ASSERT_TRUE(other.has_value());
  EXPECT_EQ(other->record.partition, 1);
  dispatcher.finish(*running);
  EXPECT_FALSE(dispatcher.take(kNow).has_value());
  EXPECT_EQ(dispatcher.take_commits(), (std::vector<kafka::PartitionOffset>{{kFirst, 1}}));
  EXPECT_EQ(dispatcher.running(kFirst), 0u);
  dispatcher.remove(kFirst);
}

TEST(KeyedDispatcher, drops_the_retry_of_a_revoked_partition) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, "a"));
  dispatcher.push(record(1, "b"));
  auto early = dispatcher.take(kNow);
  auto late = dispatcher.take(kNow);
  dispatcher.retry(*std::move(early), kNow);
  dispatcher.revoke(kFirst);
  dispatcher.retry(*std::move(late), kNow);
  EXPECT_FALSE(dispatcher.take(kNow + milliseconds(1)).has_value());
  EXPECT_EQ(dispatcher.running(), 0u);
  dispatcher.remove(kFirst);
  EXPECT_TRUE(dispatcher.take_commits().empty());
}

TEST(KeyedDispatcher, resets_state_when_partition_is_reassigned) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, "a"));
  dispatcher.revoke(kFirst);
  dispatcher.remove(kFirst);
  dispatcher.push(record(1, "a"));
  EXPECT_FALSE(dispatcher.take(kNow).has_value());
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, "a"));
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{0}));
}

TEST(KeyedDispatcher, treats_a_repeated_offset_as_a_rewind) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  EXPECT_FALSE(dispatcher.push(record(0, "old")));
  EXPECT_TRUE(dispatcher.push(record(0, "new")));
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{0, 0}));
}

TEST(KeyedDispatcher, finishes_records_from_before_a_rewind_without_committing_them) {
  KeyedDispatcher dispatcher({.max_queued = 3});
  dispatcher.assign(kFirst);
  for (const std::int64_t offset : {0, 1, 0}) dispatcher.push(record(offset, "a"));
  EXPECT_EQ(dispatcher.take_pauses().size(), 1u);
  for (const std::int64_t offset : {0, 1, 0}) {
    EXPECT_TRUE(dispatcher.take_commits().empty());
    const auto delivery = dispatcher.take(kNow);
    ASSERT_TRUE(delivery.has_value());
    EXPECT_EQ(delivery->record.offset, offset);
    dispatcher.finish(*delivery);
  }
  EXPECT_EQ(dispatcher.take_commits(), (std::vector<kafka::PartitionOffset>{{kFirst, 1}}));
  EXPECT_EQ(dispatcher.take_resumes().size(), 1u);
}

TEST(KeyedDispatcher, takes_a_parked_event_before_the_others_of_its_key) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(10, "a"));
  dispatcher.push(record(11, "a"));
  const auto first = dispatcher.take(kNow);
  dispatcher.push_parked({.record = record(4, "a")});
  dispatcher.finish(*first);
  const auto parked = dispatcher.take(kNow);
  EXPECT_EQ(parked->record.offset, 4);
  EXPECT_TRUE(parked->parked);
  dispatcher.finish(*parked);
  EXPECT_EQ(dispatcher.take_commits(), (std::vector<kafka::PartitionOffset>{{kFirst, 11}}));
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{11}));
}

TEST(KeyedDispatcher, queues_parked_event_after_pending_retry) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  dispatcher.push(record(10, "a"));
  dispatcher.retry(*dispatcher.take(kNow), kNow + milliseconds(1));
  EXPECT_FALSE(dispatcher.idle(record(0, "a")));
  dispatcher.push_parked({.record = record(4, "a")});
  const auto first = dispatcher.take(kNow + milliseconds(1));
  EXPECT_EQ(first->record.offset, 10);
  dispatcher.finish(*first);
  EXPECT_EQ(take_all(dispatcher), (std::vector<std::int64_t>{4}));
}

TEST(KeyedDispatcher, is_idle_for_key_without_deliveries) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  EXPECT_TRUE(dispatcher.idle(record(0, "a")));
  dispatcher.push(record(0, "a"));
  EXPECT_FALSE(dispatcher.idle(record(0, "a")));
  dispatcher.finish(*dispatcher.take(kNow));
  EXPECT_TRUE(dispatcher.idle(record(0, "a")));
}

TEST(KeyedDispatcher, marks_only_possibly_interrupted_records_as_suspect) {
  KeyedDispatcher dispatcher({.max_parallel = 10, .max_queued = 3});
  dispatcher.assign(kFirst);
  for (const std::int64_t offset : {100, 102, 103}) dispatcher.push(record(offset, std::to_string(offset)));
  EXPECT_TRUE(dispatcher.take(kNow)->suspect);
  EXPECT_TRUE(dispatcher.take(kNow)->suspect);
  EXPECT_FALSE(dispatcher.take(kNow)->suspect);
}

TEST(KeyedDispatcher, reports_timestamp_of_oldest_record) {
  KeyedDispatcher dispatcher({});
  dispatcher.assign(kFirst);
  EXPECT_EQ(dispatcher.oldest(), std::nullopt);
  kafka::Record old = record(0, "a");
  old.timestamp = kafka::Timestamp(milliseconds(5));
  kafka::Record young = record(1, "b");
  young.timestamp = kafka::Timestamp(milliseconds(9));
  dispatcher.push(old);
  dispatcher.push(young);
  EXPECT_EQ(dispatcher.oldest(), kafka::Timestamp(milliseconds(5)));
  dispatcher.finish(*dispatcher.take(kNow));
  EXPECT_EQ(dispatcher.oldest(), kafka::Timestamp(milliseconds(9)));
}

TEST(KeyedDispatcher, pauses_a_partition_whose_few_records_are_large) {
  KeyedDispatcher dispatcher({.max_queued_bytes = 100});
  dispatcher.assign(kFirst);
  dispatcher.push(record(0, std::string(60, 'a')));
  EXPECT_TRUE(dispatcher.take_pauses().empty());
  dispatcher.push(record(1, std::string(40, 'b')));
  EXPECT_EQ(dispatcher.take_pauses(), std::vector{kFirst});
  dispatcher.finish(dispatcher.take(kNow).value());
  EXPECT_EQ(dispatcher.take_resumes(), std::vector{kFirst});
}

}  // namespace
}  // namespace skerry::events::internal
