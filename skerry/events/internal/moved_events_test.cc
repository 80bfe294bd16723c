// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/moved_events.h"

#include <gtest/gtest.h>

#include "skerry/events/dead_letters/letter_format.h"
#include "skerry/events/outbox/shards.h"
#include "skerry/events/replay/checkpoint.h"
#include "skerry/events/replay/replay_format.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/subscriber/retry_queue.h"

namespace skerry::events::internal {
namespace {

// In the topic, the records 1, 4 and 9 become 7, 8 and 9. In its two others, the records 0 and 3 become 2 and 3.
class MovedEventsTest : public ::testing::Test {
 protected:
  MovedEventsTest() {
    auto& topic = offsets_.partitions.try_emplace({"a.b", 0}, 0, 10).first->second;
    for (const std::int64_t offset : {1, 4, 9}) topic.add(offset);
    for (const char* name : {"a.b.g.dlq", "a.b.g.retry"}) {
      auto& other = offsets_.partitions.try_emplace({name, 0}, 0, 4).first->second;
      for (const std::int64_t offset : {0, 3}) other.add(offset);
    }
  }

  static kafka::Record record_at(std::int64_t offset) {
    return {.topic = "a.b", .partition = 0, .offset = offset, .value = "v"};
  }
  static DeadLetter letter_of(std::int64_t offset, std::int64_t letter_offset) {
    return {
        .offset = letter_offset, .death = {.position = {"a.b", 0, offset}, .group = "g"}, .record = record_at(offset)};
  }
  kafka::Record moved(kafka::Record record) const {
    events_.move(record);
    return record;
  }
  std::vector<sql::Value> moved(std::string_view table, const std::vector<std::string>& columns,
                                std::vector<sql::Value> row) const {
    EXPECT_TRUE(events_.move(table, columns, row));
    return row;
  }

  kafka::internal::MovedOffsets offsets_;
  MovedEvents events_{offsets_};
};

TEST_F(MovedEventsTest, dead_letters_and_what_resolves_them_name_the_same_records) {
  const kafka::Record letter = bury(record_at(4), letter_of(4, 0).death);
  events_.learn(letter);
  EXPECT_EQ(moved(letter), bury(record_at(8), letter_of(8, 2).death));
  EXPECT_EQ(moved(redriven(letter_of(4, 0))).headers, redriven(letter_of(8, 2)).headers);
  EXPECT_EQ(moved(resolution(letter_of(4, 0), "redriven")), resolution(letter_of(8, 2), "redriven"));
  EXPECT_EQ(moved(event_resolution(record_at(4), "g", "replayed")), event_resolution(record_at(8), "g", "replayed"));
  EXPECT_EQ(moved(key_release("a.b", "g", "k")), key_release("a.b", "g", "k"));
}

TEST_F(MovedEventsTest, a_replay_covers_the_same_records) {
  const auto request = [](std::int64_t first, std::int64_t from) {
    kafka::Record record = request_record(
        {.topic = "a.b", .group = "g", .replay = {.id = "ab"}, .first = first, .from = from, .end = 10}, 0);
    record.topic = "a.b.g.retry";
    return record;
  };
  EXPECT_EQ(moved(request(0, 2)), request(7, 8));
  const ReplayState before{
      .replay = {.id = "ab"}, .from = 1, .processed = 5, .until = 10, .cancelled_at = 4, .request_offset = 0};
  const ReplayState after{
      .replay = {.id = "ab"}, .from = 7, .processed = 9, .until = 10, .cancelled_at = 8, .request_offset = 2};
  kafka::PartitionOffset commit{{"a.b", 0}, 2, with_serial(metadata_of(before), 17)};
  events_.move("g", commit);
  EXPECT_EQ(commit, (kafka::PartitionOffset{{"a.b", 0}, 8, with_serial(metadata_of(after), 17)}));
  commit = {{"a.b", 0}, 5, "anything"};
  events_.move("g", commit);
  EXPECT_EQ(commit, (kafka::PartitionOffset{{"a.b", 0}, 9, "anything"}));
}

TEST_F(MovedEventsTest, rows_name_the_same_records) {
  const auto retry = [](std::int64_t offset) {
    return sql::values("a.b", 0, retry_lane(record_at(offset)), offset, sql::Blob{store_record(record_at(offset))});
  };
  EXPECT_EQ(moved("skerry_retries", {"topic", "partition", "lane", "record_offset", "record"}, retry(4)), retry(8));
  const std::vector<std::string> held{"topic", "partition", "offset"};
  EXPECT_EQ(moved("skerry_held_keys", held, sql::values("a.b", 0, 1)), sql::values("a.b", 0, 7));
  EXPECT_EQ(moved("skerry_attempts", held, sql::values("a.b", 1, 1)), sql::values("a.b", 1, 1));
  EXPECT_EQ(moved("orders", held, sql::values("a.b", 0, 1)), sql::values("a.b", 0, 1));
  const std::vector<std::string> checkpoint{"topic", "partition", "next_offset", "gap_first", "gap_end"};
  EXPECT_EQ(moved("skerry_checkpoints", checkpoint, sql::values("a.b", 0, 5, 0, 0)), sql::values("a.b", 0, 9, 0, 0));
  EXPECT_EQ(moved("skerry_checkpoints", checkpoint, sql::values("a.b", 0, 5, 0, 2)), sql::values("a.b", 0, 9, 7, 8));
  EXPECT_EQ(moved("skerry_inbox", {"source", "id"}, sql::values("kafka:a.b", "0-4-99")),
            sql::values("kafka:a.b", "0-8-99"));
  EXPECT_EQ(moved("skerry_inbox", {"source", "id"}, sql::values("/shop", "0-4-99")), sql::values("/shop", "0-4-99"));
  std::vector<sql::Value> damaged = sql::values(sql::Blob{"\xff"});
  EXPECT_FALSE(events_.move("skerry_parked", std::vector<std::string>{"record"}, damaged));
}

TEST_F(MovedEventsTest, a_row_of_the_outbox_gets_the_shard_of_its_key) {
  const sql::Blob stored{store_record({.topic = "orders", .key = "o-17"})};
  std::vector<sql::Value> row = sql::values(3, stored);
  ASSERT_TRUE(add_outbox_columns(std::vector<std::string>{"position", "record"}, row));
  EXPECT_EQ(row, sql::values(3, stored, crc32c("o-17") % kServerShards, crc32c("orders", crc32c("o-17"))));
}

}  // namespace
}  // namespace skerry::events::internal
