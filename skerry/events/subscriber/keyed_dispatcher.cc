// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/subscriber/keyed_dispatcher.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "skerry/base/check.h"

namespace skerry::events::internal {
namespace {

constexpr std::chrono::milliseconds kRereadPollInterval{20};

bool is_from_log(const Delivery& delivery) { return !delivery.via && !delivery.parked && !delivery.queued; }

bool overtakes(const Delivery& arriving, const Delivery& present) {
  return is_from_log(arriving) && is_from_log(present) && arriving.record.partition != present.record.partition &&
         arriving.record.timestamp < present.record.timestamp;
}

// The delivery may be waiting for the earlier records of other partitions, so these go first, each partition in order.
void put_back(std::deque<Delivery>& lane, Delivery delivery) {
  std::set<std::optional<std::int32_t>> behind;
  auto place = lane.begin();
  for (auto next = lane.begin(); next != lane.end(); ++next) {
    if (overtakes(*next, delivery) && !behind.contains(next->record.partition)) {
      place = std::rotate(place, next, std::next(next));
    } else if (is_from_log(*next)) {
      behind.insert(next->record.partition);
    }
  }
  lane.insert(place, std::move(delivery));
}

}  // namespace

void KeyedDispatcher::assign(const kafka::TopicPartition& partition) { partitions_.try_emplace(partition); }

void KeyedDispatcher::revoke(const kafka::TopicPartition& partition) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  found->second.revoked = true;
  const std::int64_t end = found->second.offsets.end();
  std::erase_if(dropped_,
                [&](const auto& one) { return one.second.partition == partition && one.second.offset < end; });
  for (auto next = lanes_.begin(); next != lanes_.end();) {
    auto& [id, lane] = *next;
    const bool was_waiting = lane.state == LaneState::kWaiting && lane.deliveries.front().origin() == partition;
    drop_deliveries(lane, partition);
    if (lane.deliveries.empty() && lane.state != LaneState::kRunning) {
      lane_ids_.erase(lane.name);
      next = lanes_.erase(next);  // its entries in ready_ and waiting_ are skipped
      continue;
    }
    if (was_waiting) make_ready(id, lane);
    ++next;
  }
}

// Adding partitions causes a rebalance. The key's next records may then arrive before the dropped ones are read again.
void KeyedDispatcher::drop_deliveries(Lane& lane, const kafka::TopicPartition& partition) {
  for (const Delivery& delivery : lane.deliveries) {
    if (!delivery.record.key || !is_from_log(delivery) || delivery.origin() != partition) continue;
    Dropped& dropped = dropped_.try_emplace(lane.name, Dropped{.partition = partition}).first->second;
    if (dropped.partition == partition) dropped.offset = std::max(dropped.offset, delivery.record.offset);
  }
  std::erase_if(lane.deliveries, [&partition](const Delivery& delivery) { return delivery.origin() == partition; });
}

// The wait has a limit because another member may have finished the dropped records in the meantime.
bool KeyedDispatcher::awaits_reread(const Lane& lane, Moment now) {
  const auto found = dropped_.find(lane.name);
  if (found == dropped_.end()) return false;
  Dropped& dropped = found->second;
  const bool unread = assigned(dropped.partition) && offsets(dropped.partition).end() <= dropped.offset;
  if (unread && lane.deliveries.front().record.where() == dropped.partition) return false;
  if (!dropped.awaited_until) dropped.awaited_until = now + kMaxRereadDelay;
  if (unread && now < *dropped.awaited_until) return true;
  dropped_.erase(found);
  return false;
}

void KeyedDispatcher::remove(const kafka::TopicPartition& partition) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  SKERRY_CHECK(found->second.running == 0, "cannot remove a partition while one of its deliveries is running");
  partitions_.erase(found);
}

// Returns true for a rewind.
bool KeyedDispatcher::start_offset(Partition& partition, std::int64_t offset) {
  if (partition.offsets.start(offset)) return false;
  ++partition.epoch;
  partition.unfinished.clear();
  partition.suspect_end.reset();
  partition.offsets = {};
  partition.offsets.start(offset);
  return true;
}

bool KeyedDispatcher::push(kafka::Record record, std::optional<RecordPosition> via) {
  const kafka::TopicPartition where = via ? kafka::TopicPartition{via->topic, via->partition} : record.where();
  const std::int64_t offset = via ? via->offset : record.offset;
  const auto found = partitions_.find(where);
  if (found == partitions_.end() || found->second.revoked) return false;
  Partition& partition = found->second;
  const bool rewound = start_offset(partition, offset);
  ++partition.queued;
  partition.unfinished.emplace(offset, record.timestamp);
  if (!partition.suspect_end) {
    partition.suspect_end = offset + static_cast<std::int64_t>(limits_.max_queued);
    if (partition.log_end > offset) partition.suspect_end = std::min(*partition.suspect_end, partition.log_end);
  }
  const std::uint64_t id = lane_of(record);
  Lane& lane = lanes_.at(id);
  Delivery delivery{.record = std::move(record),
                    .suspect = offset < *partition.suspect_end,
                    .lane = id,
                    .epoch = partition.epoch,
                    .via = std::move(via)};
  delivery.bytes = delivery.record.size_bytes();
  partition.queued_bytes += delivery.bytes;
  auto place = lane.deliveries.end();
  while (place != lane.deliveries.begin() && overtakes(delivery, *std::prev(place))) --place;
  lane.deliveries.insert(place, std::move(delivery));
  if (lane.state == LaneState::kReady && lane.deliveries.size() == 1) ready_.push_back(id);
  update_pause(where, partition);
  return rewound;
}

bool KeyedDispatcher::pass(const RecordPosition& position, bool done) {
  const auto found = partitions_.find({position.topic, position.partition});
  if (found == partitions_.end() || found->second.revoked) return false;
  const bool rewound = start_offset(found->second, position.offset);
  if (done) found->second.offsets.finish(position.offset);
  update_pause(found->first, found->second);
  return rewound;
}

void KeyedDispatcher::push_parked(Delivery delivery, bool last) {
  const auto found = partitions_.find(delivery.record.where());
  if (found == partitions_.end() || found->second.revoked) return;
  const std::uint64_t id = lane_of(delivery.record);
  Lane& lane = lanes_.at(id);
  delivery.lane = id;
  delivery.parked = !delivery.queued;
  const bool was_empty = lane.deliveries.empty();
  // A delivery that waits for its next attempt keeps its place.
  const auto place = lane.deliveries.begin() + (lane.state == LaneState::kWaiting ? 1 : 0);
  const auto older = std::find_if(place, lane.deliveries.end(), [&delivery](const Delivery& other) {
    return delivery.queued && other.queued && other.record.partition == delivery.record.partition;
  });
  if (older != lane.deliveries.end()) {
    // The newer one is the key's first event in the queue.
    *older = std::move(delivery);
    return;
  }
  lane.deliveries.insert(last ? lane.deliveries.end() : place, std::move(delivery));
  if (lane.state == LaneState::kReady && was_empty) ready_.push_back(id);
}

bool KeyedDispatcher::idle(const kafka::Record& of_key) const { return !lane_ids_.contains(lane_name(of_key)); }

std::optional<Delivery> KeyedDispatcher::take(Moment now, std::size_t max_running) {
  while (!waiting_.empty() && waiting_.begin()->first <= now) {
    const auto [due, id] = *waiting_.begin();
    waiting_.erase(waiting_.begin());
    const auto lane = lanes_.find(id);
    if (lane == lanes_.end() || lane->second.state != LaneState::kWaiting || lane->second.retry_at != due) continue;
    make_ready(id, lane->second);
  }
  if (running_ >= std::min(limits_.max_parallel, max_running)) return std::nullopt;
  while (!ready_.empty()) {
    const auto found = lanes_.find(ready_.front());
    ready_.pop_front();
    if (found == lanes_.end()) continue;
    Lane& lane = found->second;
    if (awaits_reread(lane, now)) {
      make_wait(found->first, lane, now + kRereadPollInterval);
      continue;
    }
    Delivery delivery = std::move(lane.deliveries.front());
    lane.deliveries.pop_front();
    lane.state = LaneState::kRunning;
    lane.partition = delivery.origin();
    ++running_;
    ++partitions_.at(lane.partition).running;
    return delivery;
  }
  return std::nullopt;
}

void KeyedDispatcher::finish(const Delivery& delivery) {
  const kafka::TopicPartition where = delivery.origin();
  const std::int64_t offset = delivery.via ? delivery.via->offset : delivery.record.offset;
  Partition& partition = partitions_.at(where);
  const bool tracked = !delivery.parked && !delivery.queued;
  if (tracked) {
    --partition.queued;
    partition.queued_bytes -= delivery.bytes;
  }
  if (tracked && delivery.epoch == partition.epoch) {
    partition.offsets.finish(offset);
    partition.unfinished.erase(offset);
  }
  end_run(delivery.lane);
  update_pause(where, partition);
}

void KeyedDispatcher::retry(Delivery delivery, Moment when) {
  const std::uint64_t id = delivery.lane;
  Lane& lane = lanes_.at(id);
  if (partitions_.at(lane.partition).revoked) {
    lane.deliveries.push_front(std::move(delivery));
    drop_deliveries(lane, lane.partition);
    return end_run(id);
  }
  put_back(lane.deliveries, std::move(delivery));
  count_end(lane);
  make_wait(id, lane, when);
}

std::optional<Moment> KeyedDispatcher::next_retry() const {
  if (waiting_.empty()) return std::nullopt;
  return waiting_.begin()->first;
}

void KeyedDispatcher::set_blocked(const kafka::TopicPartition& partition, bool blocked) {
  const auto found = partitions_.find(partition);
  if (found == partitions_.end()) return;
  found->second.blocked = blocked;
  update_pause(partition, found->second);
}

std::vector<kafka::PartitionOffset> KeyedDispatcher::take_commits() {
  std::vector<kafka::PartitionOffset> commits;
  for (auto& [name, partition] : partitions_) {
    if (const auto offset = partition.offsets.take_commit()) commits.push_back({.partition = name, .offset = *offset});
  }
  return commits;
}

std::vector<kafka::TopicPartition> KeyedDispatcher::take_pauses() { return std::exchange(pauses_, {}); }
std::vector<kafka::TopicPartition> KeyedDispatcher::take_resumes() { return std::exchange(resumes_, {}); }

std::size_t KeyedDispatcher::running(const kafka::TopicPartition& partition) const {
  const auto found = partitions_.find(partition);
  return found == partitions_.end() ? 0 : found->second.running;
}

std::vector<kafka::TopicPartition> KeyedDispatcher::partitions() const {
  std::vector<kafka::TopicPartition> names;
  for (const auto& [name, partition] : partitions_) {
    if (!partition.revoked) names.push_back(name);
  }
  return names;
}

bool KeyedDispatcher::assigned(const kafka::TopicPartition& partition) const {
  const auto found = partitions_.find(partition);
  return found != partitions_.end() && !found->second.revoked;
}

const OffsetTracker& KeyedDispatcher::offsets(const kafka::TopicPartition& partition) const {
  return partitions_.at(partition).offsets;
}

std::optional<kafka::Timestamp> KeyedDispatcher::oldest() const {
  std::optional<kafka::Timestamp> oldest;
  for (const auto& [name, partition] : partitions_) {
    if (partition.unfinished.empty()) continue;
    const kafka::Timestamp first = partition.unfinished.begin()->second;
    if (!oldest || first < *oldest) oldest = first;
  }
  return oldest;
}

// Each keyless record has its own lane, since their order is not guaranteed.
std::string KeyedDispatcher::lane_name(const kafka::Record& record) {
  return record.key ? record.topic + "=" + *record.key : position_of(record).to_string();
}

std::uint64_t KeyedDispatcher::lane_of(const kafka::Record& record) {
  std::string name = lane_name(record);
  const auto [known, added] = lane_ids_.try_emplace(name, next_lane_);
  if (added) {
    lanes_.emplace(next_lane_, Lane{.name = std::move(name)});
    ++next_lane_;
  }
  return known->second;
}

void KeyedDispatcher::make_ready(std::uint64_t id, Lane& lane) {
  lane.state = LaneState::kReady;
  ready_.push_back(id);
}

void KeyedDispatcher::make_wait(std::uint64_t id, Lane& lane, Moment until) {
  lane.state = LaneState::kWaiting;
  lane.retry_at = until;
  waiting_.emplace(until, id);
}

void KeyedDispatcher::count_end(const Lane& lane) {
  SKERRY_CHECK(lane.state == LaneState::kRunning, "cannot finish a delivery that is not running");
  --running_;
  --partitions_.at(lane.partition).running;
}

// Removes the lane if it is empty.
void KeyedDispatcher::end_run(std::uint64_t id) {
  Lane& lane = lanes_.at(id);
  count_end(lane);
  if (!lane.deliveries.empty()) return make_ready(id, lane);
  lane_ids_.erase(lane.name);
  lanes_.erase(id);
}

void KeyedDispatcher::update_pause(const kafka::TopicPartition& name, Partition& partition) {
  if (partition.revoked) return;
  const std::size_t queued = partition.queued;
  const std::size_t uncommitted = partition.offsets.span();
  const bool full = queued >= limits_.max_queued || uncommitted >= limits_.max_uncommitted ||
                    partition.queued_bytes >= limits_.max_queued_bytes;
  const bool roomy = queued <= limits_.max_queued / 2 && uncommitted <= limits_.max_uncommitted / 2 &&
                     partition.queued_bytes <= limits_.max_queued_bytes / 2;
  if (!partition.paused && (full || partition.blocked)) {
    partition.paused = true;
    pauses_.push_back(name);
  } else if (partition.paused && roomy && !partition.blocked) {
    partition.paused = false;
    resumes_.push_back(name);
  }
}

}  // namespace skerry::events::internal
