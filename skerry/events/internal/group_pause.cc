// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/group_pause.h"

#include <algorithm>
#include <utility>

#include "skerry/events/dead_letters/retry_topic.h"

namespace skerry::events::internal {
namespace {

constexpr std::int64_t kMaxStrayPauseRecords = 100;

}  // namespace

std::string pause_topic(std::string_view group) {
  std::string name = retry_topic(kPauseTopicPrefix, group);
  name.resize(name.rfind('.'));
  return name;
}

Task<GroupPause> read_pause(kafka::Admin& admin, std::string group, std::int64_t end) {
  GroupPause pause{.end = end};
  if (end == 0) co_return pause;
  const kafka::TopicPartition partition{pause_topic(group), 0};
  // Anybody can write to a topic by mistake, which must not resume the group.
  for (std::int64_t offset = end - 1; offset >= std::max<std::int64_t>(0, end - kMaxStrayPauseRecords); --offset) {
    const std::vector<kafka::Record> read = co_await admin.read_range(partition, offset, offset + 1);
    if (read.empty()) break;
    if (read.front().value != "pause" && read.front().value != "resume") continue;
    pause.paused = read.front().value == "pause";
    pause.since = read.front().timestamp;
    break;
  }
  co_return pause;
}

Task<std::int64_t> write_pause(kafka::Producer& producer, kafka::Admin& admin, std::string group, bool paused) {
  const std::string name = pause_topic(group);
  const std::vector<kafka::TopicDescription> topics = co_await admin.topics();
  if (std::ranges::count(topics, name, &kafka::TopicDescription::name) == 0) {
    const std::vector<std::string> groups = co_await admin.groups();
    if (std::ranges::count(groups, group) == 0)
      co_return Error::not_found("the broker has no consumer group {}", group);
    if (!paused) co_return std::int64_t{0};
    kafka::TopicSpec spec = co_await permanent_topic(admin.options().connection.properties);
    spec.name = name;
    spec.partitions = 1;
    spec.config["retention.ms"] = "-1";
    co_await admin.ensure_topic(std::move(spec));
  }
  kafka::Record request{.topic = name, .partition = 0, .key = std::move(group), .value = paused ? "pause" : "resume"};
  co_await producer.prepare(name);
  const kafka::Delivery sent = co_await producer.send(std::move(request));
  co_return sent.offset + 1;
}

Task<bool> is_pause_confirmed(kafka::Admin& admin, std::string group, std::int64_t end) {
  const kafka::TopicPartition partition{pause_topic(group), 0};
  const std::vector<kafka::PartitionOffset> commits = co_await admin.committed(std::move(group));
  const auto found = std::ranges::find(commits, partition, &kafka::PartitionOffset::partition);
  co_return (found == commits.end() ? 0 : found->offset) >= end;
}

}  // namespace skerry::events::internal
