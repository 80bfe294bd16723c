// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/watchful_member.h"

#include <algorithm>
#include <utility>

#include "skerry/async/internal/periodic.h"
#include "skerry/async/race.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"
#include "skerry/queue/storage/partition_progress.h"
#include "skerry/telemetry/log.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::queue::internal {
namespace {

// Shorter than it takes to delete, create and refill a topic.
constexpr std::chrono::milliseconds kBusyLookInterval{100};
constexpr std::chrono::seconds kIdleLookInterval{5};
constexpr std::chrono::seconds kLookTimeout{1};
// Lets the assignment arrive. A deleted topic causes a rebalance, so it is soon created again.
constexpr std::chrono::seconds kFirstUpkeepDelay{5};
constexpr std::chrono::minutes kLaneUpkeepInterval{1};

}  // namespace

Task<std::optional<kafka::Incoming>> WatchfulMember::receive() {
  for (;;) {
    std::optional<kafka::Incoming> incoming = co_await member_->receive();
    const auto* record = incoming ? std::get_if<kafka::Record>(&*incoming) : nullptr;
    if (record == nullptr) co_return incoming;
    if (is_event(*record) && !std::exchange(has_warned_of_events_, true)) {
      log::warning("a queue runs the events of a topic with its name as tasks; rename the queue, or subscribe instead",
                   {{"topic", record->topic}});
    }
    co_await look_for_replaced_topics();
    const auto found = assigned_.find(record->where());
    if (found == assigned_.end()) co_return incoming;
    if (found->second.is_replaced) continue;
    const std::int64_t expected = std::exchange(found->second.next, record->offset + 1);
    if (record->offset <= expected) co_return incoming;
    const Result<> explained = co_await explain_gap(record->where(), expected, record->offset).result();
    if (!explained) {
      log::warning(
          "cannot tell whether Kafka has deleted unfinished tasks",
          {{"topic", record->topic}, {"offsets", record->offset - expected}, {"error", explained.error().to_string()}});
    }
    co_return incoming;
  }
}

void WatchfulMember::confirm(const kafka::Revoked& revoked) {
  for (const kafka::TopicPartition& partition : revoked.partitions) assigned_.erase(partition);
  member_->confirm(revoked);
}

Task<> WatchfulMember::close() {
  assigned_.clear();
  return member_->close();
}

Task<> WatchfulMember::commit(std::vector<kafka::PartitionOffset> offsets) {
  co_await look_for_replaced_topics();
  std::erase_if(offsets, [this](const kafka::PartitionOffset& offset) {
    const auto found = assigned_.find(offset.partition);
    return found != assigned_.end() && found->second.is_replaced;
  });
  co_await member_->commit(offsets);
  for (const kafka::PartitionOffset& offset : offsets) {
    if (const auto found = assigned_.find(offset.partition); found != assigned_.end()) found->second.has_commit = true;
  }
}

// An outage is left to the consumer to report.
Task<> WatchfulMember::look_for_replaced_topics() {
  const Mutex::Guard guard = co_await looking_.lock();
  if (steady_now() < next_look_) co_return;
  std::vector<kafka::TopicPartition> expected;
  for (const auto& [name, partition] : assigned_) {
    if (partition.has_commit) expected.push_back(name);
  }
  if (expected.empty()) co_return;
  const auto commits = co_await with_timeout(kLookTimeout, member_->committed(std::move(expected))).result();
  next_look_ = steady_now() + kBusyLookInterval;
  if (!commits) co_return;
  for (const kafka::PartitionOffset& stored : *commits) {
    const auto found = assigned_.find(stored.partition);
    if (stored.offset >= 0 || found == assigned_.end()) continue;
    found->second.is_replaced = true;
    replaced_.set();
  }
}

Task<> WatchfulMember::fail_when_replaced() {
  for (;;) {
    (void)co_await with_timeout(kIdleLookInterval, replaced_.wait()).result();
    if (replaced_.is_set()) co_await Error::unavailable("a topic of the queue was deleted with its tasks");
    co_await look_for_replaced_topics();
  }
}

Task<std::vector<kafka::PartitionOffset>> WatchfulMember::committed(std::vector<kafka::TopicPartition> partitions) {
  // If this fails, the first record shows the gap.
  const auto marks = co_await admin_->all_watermarks(partitions).result();
  std::vector<kafka::PartitionOffset> commits = co_await member_->committed(partitions);
  for (kafka::PartitionOffset& stored : commits) {
    const auto at = static_cast<std::size_t>(std::ranges::find(partitions, stored.partition) - partitions.begin());
    if (marks) co_await skip_deleted(stored, marks->at(at).first);
    assigned_[stored.partition] = {.next = std::max<std::int64_t>(stored.offset, 0), .has_commit = stored.offset >= 0};
  }
  co_return commits;
}

// Commits the new start, so that the next owner does not report the loss again.
Task<> WatchfulMember::skip_deleted(kafka::PartitionOffset& commit, std::int64_t first) {
  PartitionProgress progress(commit.offset, commit.metadata);
  const std::int64_t lost = progress.skip_to(first);
  if (lost == 0) co_return;
  const bool had_commit = commit.offset >= 0;
  commit.offset = progress.offset();
  commit.metadata = progress.metadata();
  co_await member_->commit(std::vector(1, commit));
  if (had_commit) {
    report_lost(commit.partition, lost);
    co_return;
  }
  const Result<bool> by_workers = co_await KafkaLanes::is_left_to_workers(*admin_, commit.partition.topic).result();
  if (!by_workers.value_or(false)) {
    log::warning(
        "Kafka has deleted tasks, and has no record of whether they were finished; a queue's workers must run before "
        "its topics' retention.ms and the broker's offsets.retention.minutes have passed",
        {{"partition", kafka::to_string(commit.partition)}, {"tasks", lost}});
  }
}

// The markers of a producer's transactions leave gaps too, and so does a new owner that deletes what it has finished.
Task<> WatchfulMember::explain_gap(kafka::TopicPartition partition, std::int64_t from, std::int64_t to) {
  const kafka::Watermarks marks = co_await admin_->watermarks(partition);
  if (marks.first <= from) co_return;
  const auto commits = co_await member_->committed(std::vector(1, partition));
  PartitionProgress progress(commits.at(0).offset, commits.at(0).metadata);
  progress.skip_to(from);
  if (const std::int64_t lost = progress.skip_to(std::min(to, marks.first)); lost > 0) report_lost(partition, lost);
}

void WatchfulMember::report_lost(const kafka::TopicPartition& partition, std::int64_t tasks) const {
  log::error("Kafka has deleted unfinished tasks; push them again, and remove the topic's own retention.ms",
             {{"partition", kafka::to_string(partition)}, {"tasks", tasks}});
  telemetry::current()
      .metrics()
      .counter("skerry_queue_lost_tasks_total", "Tasks that Kafka deleted before they were finished",
               {{"queue", lanes_.queue()}})
      .add(static_cast<double>(tasks));
}

Task<> WatchfulMember::watch_over(Task<> delivery) {
  return race(std::move(delivery), fail_when_replaced(), keep_up());
}

Task<> WatchfulMember::keep_up() {
  co_await sleep(kFirstUpkeepDelay);
  for (;;) {
    const Result<> tidied = co_await tidy_topics().result();
    if (!tidied && tidied.error().code() != Code::kUnavailable && tidied.error().code() != Code::kDeadlineExceeded) {
      log::warning(
          "cannot maintain a queue's topics, so finished tasks may pile up or waiting ones expire; check the worker's "
          "permissions",
          {{"queue", lanes_.queue()}, {"error", tidied.error().to_string()}});
    }
    co_await skerry::internal::pause_between_rounds(kLaneUpkeepInterval);
  }
}

Task<> WatchfulMember::tidy_topics() {
  co_await lanes_.create_missing(*admin_);
  if (assigned_.empty()) co_return;
  std::vector<kafka::TopicPartition> partitions;
  for (const auto& [name, partition] : assigned_) partitions.push_back(name);
  const auto commits = co_await with_timeout(kLookTimeout, member_->committed(partitions));
  std::string_view topic;
  std::optional<std::chrono::milliseconds> retention;
  for (const kafka::PartitionOffset& commit : commits) {
    if (std::exchange(topic, commit.partition.topic) != commit.partition.topic) {
      retention = co_await KafkaLanes::take_over_retention(*admin_, commit.partition.topic);
    }
    if (retention) co_await KafkaLanes::delete_finished(*admin_, commit, *retention);
  }
}

}  // namespace skerry::queue::internal
