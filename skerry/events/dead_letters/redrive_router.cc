// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letters/redrive_router.h"

#include <algorithm>
#include <utility>

#include "skerry/kafka/internal/partitioner.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

using kafka::internal::former_partitions;
using kafka::internal::partition_for_key;
using kafka::internal::Partitioner;

// An operator may be allowed to redrive without being allowed to read the topic or the group.
Result<> pass_refusal(Result<> read, const std::string& topic) {
  if (read || read.error().code() != Code::kPermissionDenied) return read;
  log::warning("cannot check where the other events of a key are; grant Read on the topic and Describe on the group",
               {{"topic", topic}, {"error", read.error().to_string()}});
  return {};
}

}  // namespace

RedriveRouter::RedriveRouter(kafka::Admin& admin, std::string topic, std::string group,
                             const std::vector<DeadLetter>& letters)
    : admin_(admin), topic_(std::move(topic)), group_(std::move(group)) {
  for (const DeadLetter& letter : letters) {
    if (!letter.record.key) continue;
    std::int64_t& last = last_letters_[*letter.record.key][letter.death.position.partition];
    last = std::max(last, letter.death.position.offset);
  }
}

Task<kafka::Record> RedriveRouter::route(kafka::Record record) {
  if (!record.key) co_return record;
  if (!partitions_) {
    const Result<kafka::TopicDescription> found = co_await admin_.topic(topic_).result();
    if (!found && found.error().code() != Code::kNotFound) co_return found.error();
    partitions_ = found ? static_cast<std::int32_t>(found->partitions.size()) : 0;
  }
  const std::int32_t partitions = *partitions_;
  const std::int32_t died = record.partition.value_or(0);
  if (partitions == 0) co_return record;
  const auto may_have_moved = [&](Partitioner rule) {
    return died >= partitions || former_partitions(*record.key, partitions, rule).contains(died);
  };
  const bool is_own = is_from_this_library(record);
  if (!may_have_moved(Partitioner::kMurmur2) && (is_own || died == partitions - 1)) co_return record;
  if (!std::exchange(sampled_, true)) {
    Result<> sampled = co_await sample_last_partition().result();
    co_await pass_refusal(std::move(sampled), topic_);
  }
  const std::optional<Partitioner> rule = placement_.rule;
  const bool moved = (placement_.observed || is_own) && rule && may_have_moved(*rule);
  record.partition = moved ? partition_for_key(*record.key, partitions, *rule) : died % partitions;
  co_return record;
}

Task<kafka::Record> RedriveRouter::route_redrive(kafka::Record record) {
  const std::optional<std::int32_t> died = record.partition;
  kafka::Record routed = co_await route(std::move(record));
  if (!routed.key || routed.partition == died) co_return routed;
  const Partitioner rule = placement_.rule.value_or(Partitioner::kMurmur2);
  for (const std::int32_t partition : former_partitions(*routed.key, partitions_.value_or(1), rule)) {
    if (!unfinished_keys_.contains(partition)) {
      Result<> found = co_await find_unfinished(partition).result();
      co_await pass_refusal(std::move(found), topic_);
    }
    if (partition == routed.partition || !unfinished_keys_[partition].contains(*routed.key)) continue;
    co_return Error::failed_precondition(
        "its key has moved to another partition and still has unfinished events in {}[{}]: redrive it again when "
        "the group \"{}\" has handled them",
        topic_, partition, group_);
  }
  co_return routed;
}

Task<> RedriveRouter::sample_last_partition() {
  placement_ = co_await observe_key_placement(admin_, topic_, partitions_.value_or(1));
}

Task<> RedriveRouter::find_unfinished(std::int32_t partition) {
  std::set<std::string>& keys = unfinished_keys_[partition];
  const kafka::TopicPartition where{topic_, partition};
  const std::vector<kafka::PartitionOffset> commits = co_await admin_.committed(group_);
  const auto commit = std::ranges::find(commits, where, &kafka::PartitionOffset::partition);
  const kafka::Watermarks marks = co_await admin_.watermarks(where);
  for (std::int64_t next = std::max(marks.first, commit == commits.end() ? 0 : commit->offset); next < marks.end;) {
    const std::vector<kafka::Record> records = co_await admin_.read_range(where, next, marks.end);
    next = records.empty() ? marks.end : records.back().offset + 1;
    for (const kafka::Record& record : records) {
      const auto letters = record.key ? last_letters_.find(*record.key) : last_letters_.end();
      if (letters == last_letters_.end()) continue;
      // The key's events up to its last letter have ended, committed or not.
      const auto last = letters->second.find(partition);
      if (last == letters->second.end() || record.offset > last->second) keys.insert(letters->first);
    }
  }
}

}  // namespace skerry::events::internal
