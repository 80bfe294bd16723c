// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/replays.h"

#include <algorithm>
#include <map>
#include <utility>

#include "skerry/base/clock.h"
#include "skerry/base/ids.h"
#include "skerry/events/dead_letters/retry_topic.h"
#include "skerry/events/replay/replay_format.h"
#include "skerry/events/storage/wall_clock.h"

namespace skerry::events {
namespace {

using internal::ReplayRequest;
using internal::ReplayState;
using CommittedOffsets = std::vector<kafka::PartitionOffset>;

Time time_of_ms(std::int64_t ms) {
  constexpr std::int64_t kLatest = std::chrono::floor<std::chrono::milliseconds>(Time::duration::max()).count();
  return Time(std::chrono::milliseconds(std::clamp<std::int64_t>(ms, 0, kLatest)));
}

PartitionReplay partition_progress(const kafka::PartitionOffset& committed, const ReplayState& state) {
  const std::int64_t reached = state.cancelled_at.value_or(committed.offset);
  ReplayStatus status = state.cancelled_at ? ReplayStatus::kCancelled : ReplayStatus::kRunning;
  if (reached >= state.until) status = ReplayStatus::kDone;
  return {.partition = committed.partition.partition,
          .status = status,
          .from = state.from,
          .position = std::max(state.from, std::min(reached, state.until)),
          .until = state.until};
}

void sum_up(ReplayProgress& progress) {
  std::map<ReplayStatus, std::size_t> counts;
  for (const PartitionReplay& partition : progress.partitions) {
    ++counts[partition.status];
    progress.done += partition.position - partition.from;
    progress.total += partition.until - partition.from;
  }
  if (counts[ReplayStatus::kPending] == progress.partitions.size()) return;
  progress.status = counts[ReplayStatus::kCancelled] > 0 ? ReplayStatus::kCancelled : ReplayStatus::kDone;
  if (counts[ReplayStatus::kPending] + counts[ReplayStatus::kRunning] > 0) progress.status = ReplayStatus::kRunning;
}

// The last request in the first partition of the retry topic that the group has not committed.
Task<std::optional<ReplayRequest>> unread_request(kafka::Admin& admin, std::string topic, std::string group,
                                                  CommittedOffsets committed) {
  const kafka::TopicPartition first{retry_topic(topic, group), 0};
  const auto read = std::ranges::find(committed, first, &kafka::PartitionOffset::partition);
  const kafka::Watermarks marks = co_await admin.watermarks(first);
  // A request is far more likely at the end than in a long backlog of redrives.
  constexpr std::int64_t kMaxSearched = 100;
  const std::int64_t from = std::max(read == committed.end() ? 0 : read->offset, marks.end - kMaxSearched);
  std::optional<ReplayRequest> last;
  if (from >= marks.end) co_return last;
  for (const kafka::Record& record : co_await admin.read_range(first, from, marks.end)) {
    std::optional<ReplayRequest> request = internal::request_in(record, topic, group);
    if (request && !request->cancel) last = std::move(request);
  }
  co_return last;
}

// Precondition: the retry topic exists.
Task<std::optional<ReplayProgress>> read_progress(kafka::Admin& admin, std::string topic, std::string group,
                                                  CommittedOffsets committed) {
  std::optional<internal::ReplayName> latest;
  if (const auto request = co_await unread_request(admin, topic, group, committed)) latest = request->replay;
  std::map<std::int32_t, std::pair<kafka::PartitionOffset, ReplayState>> states;
  for (const kafka::PartitionOffset& offset : committed) {
    const auto state = offset.partition.topic == topic ? internal::state_in(offset.metadata) : std::nullopt;
    if (!state) continue;
    if (!latest || state->replay.requested_ms > latest->requested_ms) latest = state->replay;
    states.emplace(offset.partition.partition, std::pair(offset, *state));
  }
  if (!latest) co_return std::nullopt;
  ReplayProgress progress{.id = latest->id,
                          .topic = std::move(topic),
                          .group = std::move(group),
                          .since = time_of_ms(latest->since_ms),
                          .requested_at = time_of_ms(latest->requested_ms)};
  for (std::int32_t partition = 0; partition < latest->partitions; ++partition) {
    progress.partitions.push_back({.partition = partition});
    const auto found = states.find(partition);
    if (found == states.end() || found->second.second.replay.id != latest->id) continue;
    progress.partitions.back() = partition_progress(found->second.first, found->second.second);
    const ReplayState& state = found->second.second;
    progress.handles_again = progress.handles_again || state.handles_again;
    progress.skips_everything = !progress.handles_again && !state.has_inbox;
  }
  sum_up(progress);
  co_return progress;
}

bool has_topic(const std::vector<kafka::TopicDescription>& topics, const std::string& name) {
  return std::ranges::binary_search(topics, name, {}, &kafka::TopicDescription::name);
}

}  // namespace

std::string_view replay_status_name(ReplayStatus status) {
  constexpr std::string_view kNames[] = {"pending", "running", "done", "cancelled"};
  return kNames[static_cast<std::size_t>(status)];
}

Task<std::string> Replays::start(std::string topic, std::string group, Time since) {
  if (since > system_now()) co_return Error::invalid_argument("{} is in the future", format_time(since));
  since = std::max(since, Time());
  const auto partitions = static_cast<std::int32_t>((co_await admin_.topic(topic)).partitions.size());
  const CommittedOffsets committed = co_await admin_.committed(group);
  if (std::ranges::none_of(committed, [&topic](const auto& offset) { return offset.partition.topic == topic; })) {
    co_return Error::not_found("the group \"{}\" has committed no offset in {}: check its name", group, topic);
  }
  internal::RetryTopic retries(producer_, admin_, topic, group);
  if (const std::int32_t existing = co_await retries.open(); existing != partitions) {
    co_return Error::failed_precondition("{} has {} partitions, but a replay needs {} like {}: delete it and try again",
                                         retry_topic(topic, group), existing, partitions, topic);
  }
  ReplayRequest request{.topic = topic, .group = std::move(group)};
  request.replay = {random_id(), internal::now_ms(), internal::to_ms(since), partitions};
  // All lookups come first, so that their failure starts nothing.
  std::vector<kafka::Record> records;
  for (std::int32_t number = 0; number < partitions; ++number) {
    const kafka::TopicPartition partition{topic, number};
    request.from = co_await admin_.offset_at(partition, std::chrono::floor<std::chrono::milliseconds>(since));
    const kafka::Watermarks marks = co_await admin_.watermarks(partition);
    request.first = marks.first;
    request.end = marks.end;
    records.push_back(internal::request_record(request, number));
  }
  for (kafka::Record& record : records) co_await retries.send(std::move(record));
  co_return request.replay.id;
}

Task<> Replays::cancel(std::string topic, std::string group) {
  const std::optional<ReplayProgress> latest = co_await progress(topic, group);
  if (!latest || latest->status == ReplayStatus::kDone || latest->status == ReplayStatus::kCancelled) {
    co_await Error::failed_precondition("the group \"{}\" is not replaying {}", group, topic);
  }
  internal::RetryTopic retries(producer_, admin_, topic, group);
  ReplayRequest request{.topic = std::move(topic), .group = std::move(group), .cancel = true};
  request.replay.id = latest->id;
  for (const PartitionReplay& partition : latest->partitions) {
    co_await retries.send(internal::request_record(request, partition.partition));
  }
}

Task<std::optional<ReplayProgress>> Replays::progress(std::string topic, std::string group) {
  const std::vector<kafka::TopicDescription> topics = co_await admin_.topics();
  if (!has_topic(topics, topic)) co_return Error::not_found("there is no topic {}", topic);
  if (!has_topic(topics, retry_topic(topic, group))) co_return std::nullopt;
  CommittedOffsets committed = co_await admin_.committed(group);
  co_return co_await read_progress(admin_, std::move(topic), std::move(group), std::move(committed));
}

Task<std::vector<ReplayProgress>> Replays::list() {
  const std::vector<kafka::TopicDescription> topics = co_await admin_.topics();
  std::vector<ReplayProgress> replays;
  for (const std::string& group : co_await admin_.groups()) {
    std::optional<CommittedOffsets> committed;
    for (const kafka::TopicDescription& topic : topics) {
      if (!has_topic(topics, retry_topic(topic.name, group))) continue;
      if (!committed) committed = co_await admin_.committed(group);
      std::optional<ReplayProgress> found = co_await read_progress(admin_, topic.name, group, *committed);
      if (found) replays.push_back(*std::move(found));
    }
  }
  co_return replays;
}

}  // namespace skerry::events
