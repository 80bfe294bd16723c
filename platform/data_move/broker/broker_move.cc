// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/broker/broker_move.h"

#include <algorithm>
#include <functional>
#include <span>

#include "platform/data_move/broker/topic_plan.h"
#include "platform/kafka/log_options.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/sleep.h"
#include "skerry/base/clock.h"
#include "skerry/kafka/internal/topic_changes.h"

namespace skerry::platform::data_move {
namespace {

constexpr std::size_t kMaxPartitionsAtOnce = 8;
constexpr std::chrono::milliseconds kClusterPollInterval{100};

// The brokers of a cluster learn of a change one by one, and a new cluster has no group coordinator yet.
Task<> once_known(std::chrono::milliseconds timeout, std::function<Task<>()> attempt) {
  for (const auto deadline = steady_now() + timeout;;) {
    Result<> done = co_await attempt().result();
    if (done) co_return;
    const Code code = done.error().code();
    if ((code != Code::kUnavailable && code != Code::kNotFound) || steady_now() >= deadline) {
      co_await std::move(done).error();
    }
    co_await sleep(kClusterPollInterval);
  }
}

}  // namespace

Task<> BrokerMove::check_topic(skerry::kafka::TopicSpec source, std::int32_t partitions_on_target) {
  if (partitions_on_target > 0 && partitions_on_target != source.partitions) {
    co_await Error::failed_precondition(
        "the target's topic {} has {} instead of {}; delete it, or choose another cluster", source.name,
        counted(partitions_on_target, "partition"), source.partitions);
  }
  Topic& topic = topics_.emplace_back();
  topic.planned = co_await plan_topic(source, options_.connection.properties, max_message_bytes_);
  topic.exists = partitions_on_target > 0;
  bool has_gaps = false;
  for (std::int32_t number = 0; number < source.partitions; ++number) {
    const skerry::kafka::TopicPartition partition{source.name, number};
    topic.partitions.emplace_back(source_, *target_, partition);
    has_gaps = has_gaps || source_.offsets().partitions.at(partition).has_gaps();
  }
  if (has_gaps) {
    has_gaps_ = true;
    report_.note(fmt::format(
        "compaction has left gaps in {}, so its older records get new offsets; this matters only to code of yours that "
        "stores offsets",
        source.name));
  }
  if (!topic.exists) co_return;
  std::vector<PartitionCopy*> partitions;
  for (PartitionCopy& partition : topic.partitions) partitions.push_back(&partition);
  co_await parallel_map(std::move(partitions), kMaxPartitionsAtOnce, [](PartitionCopy* one) { return one->compare(); });
}

Task<bool> BrokerMove::compare_group(std::string group) {
  const std::vector<skerry::kafka::PartitionOffset>& expected = source_.commits().at(group);
  const std::vector<skerry::kafka::PartitionOffset> found = co_await target_->committed(group);
  std::size_t equal = 0;
  for (const skerry::kafka::PartitionOffset& commit : found) {
    if (!source_.offsets().partitions.contains(commit.partition)) continue;
    if (std::ranges::find(expected, commit) == expected.end()) {
      co_return Error::failed_precondition(
          "the target already holds data: the group {} has another position in {}. If a system uses this cluster, "
          "choose another; otherwise delete the group",
          group, to_string(commit.partition));
    }
    ++equal;
  }
  co_return equal == expected.size();
}

Task<> BrokerMove::check_groups() {
  const std::vector<std::string> groups = co_await target_->groups();
  for (const std::string& group : groups) {
    if (!source_.commits().contains(group)) continue;
    const std::vector<std::string> members = co_await target_->group_clients(group, options_.timeout);
    if (!members.empty()) {
      co_await Error::failed_precondition("the group {} is running on the target; stop its members, such as {}", group,
                                          members.front());
    }
    (void)co_await compare_group(group);
  }
}

Task<> BrokerMove::check(std::string folder) {
  target_ = co_await skerry::kafka::Admin::create(options_);
  Result<std::vector<skerry::kafka::TopicDescription>> existing = co_await target_->topics().result();
  if (!existing) {
    co_await Error(existing.error()).annotate("cannot read the target; check --kafka and the client properties");
  }
  co_await source_.open(std::move(folder));
  for (const skerry::kafka::TopicSpec& topic : source_.log().topics()) {
    const auto found = std::ranges::find(*existing, topic.name, &skerry::kafka::TopicDescription::name);
    const std::size_t partitions = found == existing->end() ? 0 : found->partitions.size();
    co_await check_topic(topic, static_cast<std::int32_t>(partitions));
  }
  co_await check_groups();
  if (source_.log().has_users()) report_.note("the broker's users and passwords are not moved; create them in Kafka");
}

std::string BrokerMove::contents() const {
  std::int64_t records = 0;
  for (const auto& entry : source_.offsets().partitions) records += entry.second.records();
  return fmt::format("{}, {} and the positions of {}", counted(topics_.size(), "topic"), counted(records, "record"),
                     counted(source_.commits().size(), "group"));
}

void BrokerMove::describe() const {
  std::int64_t unused = 0;
  for (const auto& entry : source_.offsets().partitions) unused += entry.second.start();
  report_.line(fmt::format("broker: would move {}, and skip {}", contents(), counted(unused, "unused offset")));
}

Task<> BrokerMove::prepare(Topic& topic) {
  skerry::kafka::TopicSpec spec = topic.planned;
  const bool is_complete = std::ranges::all_of(topic.partitions, &PartitionCopy::is_complete);
  if (topic.exists && is_complete) co_return;
  if (topic.exists) {
    skerry::kafka::internal::TopicSettings present =
        co_await skerry::kafka::internal::read_topic_settings(options_, spec.name);
    spec.config.merge(present.own);
  }
  if (!is_complete) spec.config = while_copying(std::move(spec.config), source_.largest_record_bytes(spec.name));
  if (topic.exists)
    co_return co_await skerry::kafka::internal::replace_topic_settings(options_, spec.name, spec.config);
  co_await target_->create_topic(std::move(spec));
}

Task<> BrokerMove::copy_partition(PartitionCopy& partition, skerry::kafka::Producer& producer) {
  // Waits for the partition's leader, and for what a killed run still had in flight.
  co_await once_known(options_.timeout, [&partition] { return partition.compare(); });
  if (partition.is_complete()) co_return;
  Result<> filled = co_await partition.fill(producer).result();
  if (!filled && filled.error().code() == Code::kDeadlineExceeded) {
    // The client retries a broker's storage error, and reports only that its time is over.
    co_await Error::unavailable(
        "cannot write {}: Kafka has not stored the records in time. Check that its disks have room and its brokers are "
        "running, or raise --timeout",
        to_string(partition.partition()));
  }
  if (!filled) co_await std::move(filled).error().annotate("cannot write " + to_string(partition.partition()));
  co_await once_known(options_.timeout, [&partition]() -> Task<> {
    co_await partition.compare();
    if (partition.is_complete()) co_return;
    co_await Error::unavailable("{} lacks records after the copy", to_string(partition.partition()));
  });
}

Task<> BrokerMove::copy_group(std::string group) {
  co_await target_->set_committed(group, source_.commits().at(group));
  const bool is_equal = co_await compare_group(group);
  if (!is_equal) co_await Error::unavailable("the group {} lacks positions after the copy", group);
}

Task<> BrokerMove::copy() {
  std::vector<PartitionCopy*> partitions;
  for (Topic& topic : topics_) {
    co_await prepare(topic);
    for (PartitionCopy& partition : topic.partitions) {
      if (!partition.is_complete()) partitions.push_back(&partition);
    }
  }
  const std::shared_ptr<skerry::kafka::Producer> producer =
      co_await skerry::kafka::Producer::create({.connection = options_.connection,
                                                .delivery_timeout = options_.timeout,
                                                .max_record_bytes = platform::kafka::log::kMaxBatchBytes});
  co_await parallel_map(std::move(partitions), kMaxPartitionsAtOnce,
                        [&](PartitionCopy* partition) { return copy_partition(*partition, *producer); });
  co_await producer->close();
  for (const auto& entry : source_.commits()) {
    co_await once_known(options_.timeout, [&] { return copy_group(entry.first); });
  }
  report_.line(fmt::format("broker: {} moved and compared", contents()));
}

Task<> BrokerMove::apply_settings_of(skerry::kafka::TopicSpec planned) {
  using skerry::kafka::internal::TopicSettings;
  const TopicSettings before = co_await skerry::kafka::internal::read_topic_settings(options_, planned.name);
  const TopicConfig wanted = after_copying(planned.config, before.own);
  if (before.own == wanted) co_return;
  co_await skerry::kafka::internal::replace_topic_settings(options_, planned.name, wanted);
  // Kafka writes some values in a form of its own, so only those that the copy has changed are compared.
  TopicSettings after = co_await skerry::kafka::internal::read_topic_settings(options_, planned.name);
  for (const auto& [name, temporary] : while_copying({}, source_.largest_record_bytes(planned.name))) {
    const bool is_wanted = wanted.contains(name) && wanted.at(name) == temporary;
    if (is_wanted || after.own[name] != temporary) continue;
    co_await Error::unavailable("the topic {} still has {}={}", planned.name, name, temporary);
  }
}

Task<> BrokerMove::apply_settings() {
  for (const Topic& topic : topics_) {
    co_await once_known(options_.timeout, [&] { return apply_settings_of(topic.planned); });
  }
  co_await target_->close();
}

}  // namespace skerry::platform::data_move
