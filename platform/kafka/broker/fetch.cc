// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <chrono>
#include <utility>

#include "platform/kafka/broker/handlers.h"
#include "platform/kafka/protocol/errors.h"
#include "skerry/async/timeout.h"
#include "skerry/base/clock.h"

namespace skerry::platform::kafka {
namespace {

using protocol::ErrorCode;
using protocol::FetchRequest;
using protocol::FetchResponse;

using Clock = std::chrono::steady_clock;

constexpr std::int16_t kFirstFetchVersionWithIds = 13;

// One partition that is fetched.
struct Wanted {
  log::TopicPartition partition;
  FetchRequest::Partition fetch;
  /// Set if the request names the topic by id; 0 for an id of another cluster.
  std::optional<log::TopicId> topic_id;
};

ErrorCode check_partition(const Broker& broker, const Wanted& wanted) {
  if (wanted.topic_id && !broker.store.topic_name(*wanted.topic_id)) return ErrorCode::kUnknownTopicId;
  const std::optional<log::PartitionState> state = broker.store.state(wanted.partition);
  if (!state) return ErrorCode::kUnknownTopicOrPartition;
  const FetchRequest::Partition& fetch = wanted.fetch;
  if (const ErrorCode epoch = check_leader_epoch(fetch.current_leader_epoch); epoch != ErrorCode::kNone) return epoch;
  const bool in_range = fetch.fetch_offset >= state->log_start_offset && fetch.fetch_offset <= state->high_watermark;
  return in_range ? ErrorCode::kNone : ErrorCode::kOffsetOutOfRange;
}

// In the order of the request.
std::vector<Wanted> wanted_of(const Broker& broker, const FetchRequest& request, std::int16_t version) {
  std::vector<Wanted> all;
  for (const FetchRequest::Topic& topic : request.topics) {
    std::optional<log::TopicId> id;
    if (version >= kFirstFetchVersionWithIds) id = broker.topic_ids.id_of(topic.topic_id).value_or(0);
    const std::string name = id ? broker.store.topic_name(*id).value_or("") : topic.name;
    for (const FetchRequest::Partition& partition : topic.partitions)
      all.push_back({{name, partition.index}, partition, id});
  }
  return all;
}

// Whether to respond now: enough bytes are available, a partition has an error, or there is nothing to wait for.
bool is_due(const Broker& broker, const std::vector<Wanted>& wanted, std::int64_t min_bytes) {
  if (wanted.empty()) return true;
  const auto enough = static_cast<std::uint64_t>(std::max<std::int64_t>(min_bytes, 0));
  std::uint64_t bytes = 0;
  for (const Wanted& one : wanted) {
    if (check_partition(broker, one) != ErrorCode::kNone) return true;
    bytes += broker.store.available(one.partition, one.fetch.fetch_offset, enough);
  }
  return bytes >= enough;
}

Task<> wait_until_due(Broker& broker, std::vector<Wanted> wanted, std::int64_t min_bytes, Clock::time_point deadline) {
  std::vector<log::TopicPartition> partitions;
  for (const Wanted& one : wanted) partitions.push_back(one.partition);
  log::AppendWatch watch = broker.store.watch(partitions);
  while (!is_due(broker, wanted, min_bytes) && steady_now() < deadline) {
    (void)co_await with_deadline(deadline, watch.wait()).result();
    watch.reset();
  }
}

// Reads one partition into the response and returns the number of bytes read.
Task<std::size_t> read_partition(Broker& broker, Wanted wanted, std::int64_t budget, bool at_least_one,
                                 FetchResponse::Partition* place) {
  place->index = wanted.fetch.index;
  place->records = protocol::Bytes();
  place->error_code = check_partition(broker, wanted);
  if (const auto state = broker.store.state(wanted.partition)) {
    place->high_watermark = place->last_stable_offset = state->high_watermark;
    place->log_start_offset = state->log_start_offset;
  }
  const bool is_at_end = wanted.fetch.fetch_offset == place->high_watermark;
  if (place->error_code != ErrorCode::kNone || budget <= 0 || is_at_end) co_return std::size_t{0};
  Result<log::Slice> slice = co_await broker.store
                                 .read({.partition = wanted.partition,
                                        .offset = wanted.fetch.fetch_offset,
                                        .max_bytes = static_cast<std::size_t>(budget),
                                        .at_least_one = at_least_one,
                                        .topic_id = wanted.topic_id.value_or(0)})
                                 .result();
  if (!slice) {
    place->error_code = protocol::error_code_of(slice.error());
    co_return std::size_t{0};
  }
  place->high_watermark = place->last_stable_offset = slice->high_watermark;
  place->log_start_offset = slice->log_start_offset;
  place->records->value = std::move(slice->records);
  co_return place->records->value.size();
}

}  // namespace

Task<FetchResponse> handle(Broker& broker, Caller caller, FetchRequest request) {
  const auto wait =
      std::clamp<std::chrono::milliseconds>(request.max_wait, std::chrono::milliseconds(0), kMaxFetchWait);
  const std::vector<Wanted> all = wanted_of(broker, request, caller.version);
  co_await wait_until_due(broker, all, request.min_bytes, steady_now() + wait);

  FetchResponse response;
  std::int64_t budget = std::min<std::int64_t>(request.max_bytes, kMaxFetchBytes);
  // A consumer makes progress even if a batch exceeds its fetch size (KIP-74).
  bool at_least_one = true;
  auto next = all.begin();
  for (const FetchRequest::Topic& topic : request.topics) {
    FetchResponse::Topic& answer = response.topics.emplace_back();
    answer.name = topic.name;
    answer.topic_id = topic.topic_id;
    for (const FetchRequest::Partition& partition : topic.partitions) {
      const Wanted& wanted = *next++;
      FetchResponse::Partition& place = answer.partitions.emplace_back();
      const std::int64_t share =
          std::max<std::int64_t>(std::min<std::int64_t>(budget, partition.partition_max_bytes), at_least_one ? 1 : 0);
      const std::size_t bytes = co_await read_partition(broker, wanted, share, at_least_one, &place);
      if (place.error_code != ErrorCode::kNone) broker.metrics.refused(place.error_code);
      if (bytes == 0) continue;
      at_least_one = false;
      budget -= static_cast<std::int64_t>(bytes);
      broker.metrics.fetched(wanted.partition.topic, bytes);
    }
  }
  co_return response;
}

}  // namespace skerry::platform::kafka
