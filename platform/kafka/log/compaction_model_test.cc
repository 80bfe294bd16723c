// SPDX-License-Identifier: Apache-2.0
//
// Crashes random workloads on a compacted topic at random points, and compares the log with the full history. Whatever
// compaction has done so far, the log must be a part of the history that gives the same table of keys and values.
#include <gtest/gtest.h>

#include <array>
#include <map>
#include <random>

#include "platform/kafka/testing/keyed_records.h"
#include "platform/kafka/testing/log_fixture.h"

namespace skerry::platform::kafka::log {
namespace {

using History = std::vector<KeyedRecord>;  // by offset

// The newest record of each key that is not deleted.
std::map<std::string, KeyedRecord> table_of(const History& records) {
  std::map<std::string, KeyedRecord> table;
  for (const KeyedRecord& one : records) {
    table[*one.record.key] = one;
    if (!one.record.value) table.erase(*one.record.key);
  }
  return table;
}

class CompactingWorld {
 public:
  explicit CompactingWorld(std::uint32_t seed) : random_(seed) {
    options_.segment_bytes = 1500;
    options_.reserve_bytes = 100;
    if (seed % 2 == 0) options_.limits.max_compaction_key_bytes = 400;
    const auto log = DurableLog::open(disk_, "data", options_).value();
    storage::Entry compacted = create_entry("compacted", 2);
    const TopicConfigs configs{{"cleanup.policy", "compact"},
                               {"delete.retention.ms", std::to_string(kDeleteRetention)},
                               {"min.compaction.lag.ms", std::to_string(kMinLag)},
                               {"min.cleanable.dirty.ratio", "0"},
                               {"segment.ms", "20"}};
    compacted.mutable_create_topic()->mutable_configs()->insert(configs.begin(), configs.end());
    EXPECT_TRUE(commit_one(*log, compacted));
    EXPECT_TRUE(commit_one(*log, create_entry("plain", 1)));
  }

  // One process lifetime: opens the log, verifies it, and runs until the disk crashes.
  void live() {
    auto log = DurableLog::open(disk_, "data", options_);
    ASSERT_TRUE(log) << log.error().to_string();
    verify(**log);
    disk_.crash_after(static_cast<int>(pick(200)));
    while (!disk_.crashed()) {
      append(**log);
      if (pick(4) == 0) compact(**log);
      if (pick(6) == 0) clean_all(**log);
    }
    if (pick(4) == 0) {
      disk_.restart_process();
    } else {
      disk_.restart(random_());
    }
  }

  // Without further writes, only the table remains.
  void settle() {
    is_busy_ = false;
    const auto log = DurableLog::open(disk_, "data", options_).value();
    verify(*log);
    for (int round = 0; round < 100; ++round) {
      clock_ += kDeleteRetention;
      compact(*log);
      clean_all(*log);
    }
    verify(*log);
    for (std::size_t i = 0; i < kPlain; ++i) EXPECT_EQ(read(*log, i).size(), table_of(histories_[i]).size());
  }

  std::size_t interrupted_passes() const { return interrupted_passes_; }

 private:
  static constexpr std::int64_t kDeleteRetention = 15;
  static constexpr std::int64_t kMinLag = 5;
  static constexpr std::size_t kPlain = 2;
  inline static const std::array<TopicPartition, 3> kPartitions = {{{"compacted", 0}, {"compacted", 1}, {"plain", 0}}};

  std::uint32_t pick(std::uint32_t bound) { return random_() % bound; }

  void append(DurableLog& log) {
    if (disk_.crashed()) return;
    const std::size_t index = pick(kPartitions.size());
    History& history = histories_[index];
    std::vector<protocol::NewRecord> records(1 + pick(4));
    ++clock_;
    for (protocol::NewRecord& record : records) {
      record = {"key " + std::to_string(pick(12)), std::nullopt, {{"header", std::to_string(pick(100))}}, clock_};
      if (pick(4) != 0) record.value = std::string(pick(40), static_cast<char>('a' + pick(26)));
      history.push_back({static_cast<Offset>(history.size()), record});
    }
    const Batch batch = real_batch(records, static_cast<protocol::Compression>(pick(5)));
    if (commit_one(log, AppendRequest{kPartitions[index], batch}, at(clock_))) acknowledged_[index] = history.size();
  }

  // The steps of LogStore::compact, with writes in between.
  void compact(DurableLog& log) {
    if (const auto roll = log.segment_roll(at(clock_))) std::ignore = commit_one(log, *roll, at(clock_));
    Compaction pass = log.plan_compaction(at(clock_));
    while (!pass.is_surveyed()) {
      const Result<> surveyed = pass.survey_next();
      ASSERT_TRUE(surveyed || disk_.crashed()) << surveyed.error().to_string();
      if (!surveyed) return;
    }
    for (const SegmentPointer& segment : pass.segments()) {
      CleaningPlan plan = log.plan_cleaning(pass, segment);
      const Result<> cleaned = log.clean(plan);
      log.finish_cleaning(plan);
      ASSERT_TRUE(cleaned || disk_.crashed()) << cleaned.error().to_string();
      interrupted_passes_ += cleaned ? 0 : 1;
      if (!cleaned) return;
      if (is_busy_ && pick(3) == 0) append(log);
    }
    log.finish_compaction(pass);
  }

  History read(const DurableLog& log, std::size_t index) {
    const PartitionLog& partition = *log.state().find(log.state().key_of(kPartitions[index]).value());
    BatchReader reader(disk_);
    std::string bytes;
    for (const Run& run : partition.runs())
      EXPECT_TRUE(read_batches(*reader.file(*run.segment).value(), *reader.batches(run).value(), bytes));
    EXPECT_TRUE(read_batches(*log.active_file(), partition.recent(), bytes));
    return records_in(bytes);
  }

  void verify(const DurableLog& log) {
    for (std::size_t index = 0; index < kPartitions.size(); ++index) {
      History& history = histories_[index];
      const PartitionLog& partition = *log.state().find(log.state().key_of(kPartitions[index]).value());
      const auto end = static_cast<std::size_t>(partition.next_offset());
      ASSERT_TRUE(end == acknowledged_[index] || end == history.size());
      history.resize(acknowledged_[index] = end);
      const History found = read(log, index);
      EXPECT_EQ(table_of(found), table_of(history));
      auto next = found.begin();
      for (const KeyedRecord& written : history) {
        const bool is_there = next != found.end() && *next == written;
        if (is_there) ++next;
        const std::int64_t age = clock_ - written.record.timestamp;
        EXPECT_TRUE(is_there || (index != kPlain && age >= kMinLag)) << written;
        const auto is_newer = [&](const KeyedRecord& other) {
          return other.offset > written.offset && other.record.key == written.record.key;
        };
        EXPECT_TRUE(is_there || age >= kDeleteRetention || std::ranges::any_of(history, is_newer)) << written;
      }
      EXPECT_TRUE(next == found.end()) << "never written: " << *next;
    }
  }

  std::mt19937 random_;
  disk::MemoryDisk disk_;
  LogOptions options_;
  std::array<History, 3> histories_;  // with the batch in flight
  std::array<std::size_t, 3> acknowledged_ = {};
  std::int64_t clock_ = 1000;
  std::size_t interrupted_passes_ = 0;
  bool is_busy_ = true;
};

TEST(LogCompactionModel, crashes_neither_lose_a_newest_value_nor_bring_back_a_deleted_one) {
  std::size_t interrupted_passes = 0;
  for (std::uint32_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    CompactingWorld world(seed);
    for (int life = 0; life < 15 && !HasFailure(); ++life) world.live();
    if (HasFailure()) return;
    world.settle();
    interrupted_passes += world.interrupted_passes();
  }
  EXPECT_GT(interrupted_passes, 100u) << "passes are interrupted often enough for this test to say something";
}

}  // namespace
}  // namespace skerry::platform::kafka::log
