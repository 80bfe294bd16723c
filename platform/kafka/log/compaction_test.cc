// SPDX-License-Identifier: Apache-2.0
#include "platform/kafka/log/compaction.h"

#include <gtest/gtest.h>

#include <atomic>
#include <sstream>

#include "platform/kafka/testing/keyed_records.h"
#include "platform/kafka/testing/log_fixture.h"

namespace skerry::platform::kafka::log {
namespace {

using protocol::Compression;
using protocol::NewRecord;

class LogCompaction : public ::testing::Test {
 protected:
  LogCompaction() {
    options_.clock = [this] { return at(clock_); };
  }

  // Runs the body on the stored topic "t". A new topic is compacted at every opportunity unless `configs` differ.
  void with_topic(TopicConfigs configs, const std::function<Task<>()>& body) {
    configs.merge(TopicConfigs{{"cleanup.policy", "compact"}, {"segment.ms", "1"}, {"min.cleanable.dirty.ratio", "0"}});
    const Result<> ended = run_store(disk_, options_, [&](LogStore& store) -> Task<> {
      store_ = &store;
      const TopicSpec spec{"t", 1, configs};
      if (!store.topic("t")) co_await store.create_topic(spec);
      co_await body();
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  // Appends one batch, such as "a=1 b=null".
  Task<> put(std::string text, Compression codec = Compression::kNone) {
    std::vector<NewRecord> records;
    std::istringstream words(text);
    const auto nullable = [](const std::string& word) { return word == "null" ? std::nullopt : std::optional(word); };
    for (std::string word; words >> word;) {
      const std::size_t equals = word.find('=');
      records.push_back({nullable(word.substr(0, equals)), nullable(word.substr(equals + 1)), {}, clock_});
    }
    co_await store_->append(partition_, real_batch(records, codec));
  }

  Task<std::string> read_from(Offset offset) {
    const ReadRequest request{partition_, offset, 1 << 20};
    const Slice slice = co_await store_->read(request);
    std::ostringstream text;
    for (const KeyedRecord& record : records_in(slice.records)) text << (text.view().empty() ? "" : " ") << record;
    co_return text.str();
  }

  // Lets time pass, runs the maintenance, and returns the records.
  Task<std::string> after(std::int64_t milliseconds) {
    clock_ += milliseconds;
    co_await store_->maintain();
    co_return co_await read_from(store_->state(partition_)->log_start_offset);
  }

  const TopicPartition partition_{"t", 0};
  disk::MemoryDisk disk_;
  std::atomic<std::int64_t> clock_ = 1'000'000;
  LogOptions options_;
  LogStore* store_ = nullptr;
};

TEST_F(LogCompaction, keeps_the_newest_record_of_each_key_at_its_offset) {
  with_topic({}, [&]() -> Task<> {
    co_await put("a=1 b=1", Compression::kGzip);
    co_await put("a=2 c=1 b=2", Compression::kLz4);
    co_await put("a=3");
    EXPECT_EQ(co_await after(1), "3:c=1 4:b=2 5:a=3");
    co_await put("c=2 b=3 a=4");
    EXPECT_EQ(co_await after(1), "6:c=2 7:b=3 8:a=4");
  });
  disk_.restart(1);
  with_topic({}, [&]() -> Task<> {
    for (Offset removed = 0; removed < 6; ++removed) EXPECT_EQ(co_await read_from(removed), "6:c=2 7:b=3 8:a=4");
    EXPECT_EQ(store_->state(partition_)->log_start_offset, 0);
    EXPECT_EQ(store_->state(partition_)->high_watermark, 9);
  });
}

TEST_F(LogCompaction, retains_a_tombstone_from_its_first_compaction_even_across_a_restart) {
  const TopicConfigs configs{{"delete.retention.ms", "1000"}};
  with_topic(configs, [&]() -> Task<> {
    co_await put("a=1 b=1");
    co_await put("a=null");
    EXPECT_EQ(co_await after(50'000), "1:b=1 2:a=null");
  });
  disk_.restart(1);
  with_topic(configs, [&]() -> Task<> {
    EXPECT_EQ(co_await after(999), "1:b=1 2:a=null");
    EXPECT_EQ(co_await after(1), "1:b=1");
    // An empty batch lets a consumer reach the end of the partition.
    const ReadRequest request{partition_, 2, 1000};
    const Slice tail = co_await store_->read(request);
    EXPECT_TRUE(is_emptied(tail.records));
    EXPECT_EQ(protocol::RecordBatch::parse(tail.records).value().last_offset() + 1, tail.high_watermark);
  });
}

TEST_F(LogCompaction, leaves_records_alone_for_the_minimum_lag) {
  with_topic({{"min.compaction.lag.ms", "1000"}}, [&]() -> Task<> {
    co_await put("a=1 a=2");
    EXPECT_EQ(co_await after(999), "0:a=1 1:a=2");
    co_await put("a=3");
    EXPECT_EQ(co_await after(1), "1:a=2 2:a=3");
    EXPECT_EQ(co_await after(999), "2:a=3");
  });
}

TEST_F(LogCompaction, waits_for_the_dirty_ratio_but_not_beyond_the_maximum_lag) {
  with_topic({{"min.cleanable.dirty.ratio", "0.9"}, {"max.compaction.lag.ms", "1000"}}, [&]() -> Task<> {
    co_await put("a=1 b=1 c=1");
    co_await after(1);
    co_await put("a=2");
    EXPECT_EQ(co_await after(1), "0:a=1 1:b=1 2:c=1 3:a=2");
    EXPECT_EQ(co_await after(999), "1:b=1 2:c=1 3:a=2");
  });
}

TEST_F(LogCompaction, closes_the_newest_segment_by_the_topics_size_limit) {
  with_topic({{"segment.ms", "100000"}, {"segment.bytes", "100"}}, [&]() -> Task<> {
    co_await put("a=1 a=2");
    EXPECT_EQ(co_await after(1), "0:a=1 1:a=2");
    co_await put("a=3");
    EXPECT_EQ(co_await after(1), "2:a=3");
  });
}

TEST_F(LogCompaction, deletes_old_records_only_if_the_policy_says_so) {
  with_topic({{"retention.ms", "100"}}, [&]() -> Task<> {
    co_await put("a=1");
    EXPECT_EQ(co_await after(1000), "0:a=1");
    const Result<Offset> refused = co_await store_->delete_records(partition_, 1).result();
    EXPECT_TRUE(!refused && is_kafka_error(refused.error(), ErrorCode::kPolicyViolation));
    const TopicConfigs both{{"cleanup.policy", "compact,delete"}, {"retention.ms", "100"}, {"segment.ms", "1"}};
    co_await store_->set_configs("t", both);
    co_await put("b=1 b=2");
    EXPECT_EQ(co_await after(1), "2:b=2");
    EXPECT_EQ(co_await after(1000), "");
  });
}

TEST_F(LogCompaction, removes_the_keyless_records_of_a_topic_that_becomes_compacted) {
  with_topic({{"cleanup.policy", "delete"}}, [&]() -> Task<> {
    co_await put("a=1 null=1 a=2");
    EXPECT_EQ(co_await after(1), "0:a=1 1:null=1 2:a=2");
    const TopicConfigs compacted{{"cleanup.policy", "compact"}, {"segment.ms", "1"}};
    co_await store_->set_configs("t", compacted);
    EXPECT_EQ(co_await after(1), "2:a=2");
  });
}

TEST_F(LogCompaction, remembers_a_producer_whose_records_are_all_gone) {
  const std::vector<NewRecord> records = {{.key = "a", .value = "1"}};
  const auto numbered_batch = [&](std::int32_t sequence) {
    return real_batch(records, Compression::kNone, {.producer_id = 7, .producer_epoch = 0, .base_sequence = sequence});
  };
  with_topic({}, [&]() -> Task<> {
    co_await store_->append(partition_, numbered_batch(0));
    co_await put("a=2");
    EXPECT_EQ(co_await after(1), "1:a=2");
  });
  disk_.restart(1);
  with_topic({}, [&]() -> Task<> {
    EXPECT_TRUE((co_await store_->append(partition_, numbered_batch(0))).duplicate);
    EXPECT_FALSE(co_await store_->append(partition_, numbered_batch(2)).result());
    EXPECT_EQ((co_await store_->append(partition_, numbered_batch(1))).base_offset, 2);
  });
}

TEST_F(LogCompaction, needs_several_passes_for_more_keys_than_fit_in_memory) {
  options_.limits.max_compaction_key_bytes = 1;
  with_topic({{"min.cleanable.dirty.ratio", "1"}}, [&]() -> Task<> {
    co_await put("a=1 a=2");
    co_await put("a=3 b=1");
    co_await put("b=2");
    EXPECT_EQ(co_await after(1), "1:a=2 2:a=3 3:b=1 4:b=2");
    EXPECT_EQ(co_await after(1), "2:a=3 3:b=1 4:b=2");
    EXPECT_EQ(co_await after(1), "2:a=3 4:b=2");
  });
}

TEST_F(LogCompaction, keeps_the_disk_use_of_a_busy_key_bounded) {
  options_.segment_bytes = 4000;
  options_.reserve_bytes = 0;
  with_topic({}, [&]() -> Task<> {
    for (int round = 0; round < 300; ++round) {
      co_await put("a=" + std::string(1000, 'v'));
      co_await after(1);
    }
    EXPECT_LT(disk_.used_bytes(), 10'000u);
  });
}

TEST_F(LogCompaction, a_full_disk_or_a_damaged_batch_changes_nothing) {
  with_topic({{"min.compaction.lag.ms", "10"}}, [&]() -> Task<> {
    co_await put("a=1 b=2");
    co_await after(1);
    clock_ += 10;
    const std::vector<std::string> names = disk_.list("data").value();
    const std::string path = "data/" + *std::ranges::find_if(names, [](auto& name) { return name.ends_with(".log"); });
    // The last record ends with its key, the length of its value, the value and its number of headers.
    const std::uint64_t key_at = disk_.size(path).value() - 4;
    disk_.corrupt(path, key_at, 'a' ^ 'b');
    const Result<> damaged = co_await store_->maintain().result();
    EXPECT_TRUE(!damaged && damaged.error().code() == Code::kDataLoss);
    disk_.corrupt(path, key_at, 'a' ^ 'b');

    co_await put("a=3");
    co_await after(1);
    clock_ += 10;
    disk_.set_capacity(0);
    EXPECT_FALSE(co_await store_->maintain().result());
    EXPECT_EQ(co_await read_from(0), "0:a=1 1:b=2 2:a=3");
    disk_.set_capacity(1 << 30);
    EXPECT_EQ(co_await after(1), "1:b=2 2:a=3");
  });
}

}  // namespace
}  // namespace skerry::platform::kafka::log
