// SPDX-License-Identifier: Apache-2.0
#include "skerry/queue/storage/lease_table.h"

#include <utility>

namespace skerry::queue::internal {

void LeaseTable::add_lane(std::string topic, Lane lane, std::uint32_t concurrency) {
  topics_.emplace(std::move(topic), Topic{lane, lane_capacity(lane, concurrency)});
}

void LeaseTable::restore(const kafka::PartitionOffset& commit) {
  progress_[commit.partition] = std::make_shared<PartitionProgress>(commit.offset, commit.metadata);
}

std::optional<LeaseTable::Grant> LeaseTable::lend(const kafka::Record& record) {
  std::shared_ptr<PartitionProgress>& progress = progress_[record.where()];
  if (!progress || progress->is_rewind(record.offset)) progress = std::make_shared<PartitionProgress>();
  const PartitionProgress::Status status = progress->start(record.offset);
  if (status == PartitionProgress::Status::kFinished) return std::nullopt;
  Topic& topic = topics_.at(record.topic);
  --topic.free_slots;
  return Grant{topic.lane, status == PartitionProgress::Status::kInterrupted, progress};
}

void LeaseTable::park(kafka::Record record) {
  Topic& topic = topics_.at(record.topic);
  topic.parked.push_back(std::move(record));
}

std::optional<kafka::Record> LeaseTable::unpark(const std::string& topic) {
  Topic& found = topics_.at(topic);
  if (found.free_slots == 0 || found.parked.empty()) return std::nullopt;
  kafka::Record record = std::move(found.parked.front());
  found.parked.pop_front();
  return record;
}

void LeaseTable::drop_parked() {
  for (auto& entry : topics_) entry.second.parked.clear();
}

}  // namespace skerry::queue::internal
