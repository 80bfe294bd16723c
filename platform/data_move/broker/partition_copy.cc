// SPDX-License-Identifier: Apache-2.0
#include "platform/data_move/broker/partition_copy.h"

#include <algorithm>
#include <utility>

#include "skerry/async/scope.h"
#include "skerry/kafka/internal/topic_changes.h"

namespace skerry::platform::data_move {
namespace {

using skerry::kafka::Record;

constexpr skerry::kafka::ReadLimits kMaxComparedAtOnce{.max_records = 100'000, .max_bytes = std::size_t{16} << 20};
constexpr std::int64_t kMaxPaddingInFlight = 5'000;
// So many are deleted at once, which limits the room that they take on the target.
constexpr std::int64_t kMaxStoredPadding = 1'000'000;

bool is_padding(const Record& record) { return record.key == "" && !record.value && record.headers.empty(); }

Task<> send_to_offset(skerry::kafka::Producer& producer, Record record) {
  const std::int64_t offset = record.offset;
  const skerry::kafka::Delivery stored = co_await producer.send(std::move(record));
  if (stored.offset < 0 || stored.offset == offset) co_return;
  co_await Error::failed_precondition(
      "a record got the offset {} instead of {}; stop whatever else writes to the topic", stored.offset, offset);
}

// The producer stores the records in the order in which the sends start.
Task<> send_in_order(skerry::kafka::Producer& producer, std::vector<Record> records) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (Record& record : records) scope.go([&] { return send_to_offset(producer, std::move(record)); });
    co_return;
  });
}

}  // namespace

PartitionCopy::PartitionCopy(const SourceBroker& source, skerry::kafka::Admin& target,
                             skerry::kafka::TopicPartition partition)
    : source_(source),
      target_(target),
      partition_(std::move(partition)),
      moved_(source.offsets().partitions.at(partition_)) {}

Error PartitionCopy::difference(std::string_view what) const {
  return Error::failed_precondition(
      "the target already holds data: {} {}. If a system uses this cluster, choose another; otherwise delete the topic",
      to_string(partition_), what);
}

Task<> PartitionCopy::compare_padding() const {
  for (std::int64_t next = found_.first; next < found_.end;) {
    const std::vector<Record> records = co_await target_.read_range(partition_, next, found_.end, kMaxComparedAtOnce);
    if (records.empty() || !std::ranges::all_of(records, is_padding)) co_await difference("has other records");
    next = records.back().offset + 1;
  }
}

Task<> PartitionCopy::compare_records() const {
  std::vector<Record> expected;
  std::size_t index = 0;
  for (std::int64_t next = found_.first, in_source = 0; next < found_.end;) {
    const std::vector<Record> records = co_await target_.read_range(partition_, next, found_.end, kMaxComparedAtOnce);
    if (records.empty()) co_await difference(fmt::format("lacks the record at offset {}", next));
    for (const Record& record : records) {
      if (index == expected.size()) {
        expected = co_await source_.read(partition_, in_source);
        index = 0;
      }
      if (expected.empty() || record != expected[index]) {
        co_await difference(fmt::format("differs from the source at offset {}", next));
      }
      ++index;
      ++next;
    }
  }
}

Task<> PartitionCopy::compare() {
  found_ = co_await target_.watermarks(partition_);
  if (found_.end <= moved_.start()) co_return co_await compare_padding();
  if (found_.first != moved_.start() || found_.end > moved_.end()) {
    co_await difference(fmt::format("has the offsets [{}, {}) instead of [{}, {})", found_.first, found_.end,
                                    moved_.start(), moved_.end()));
  }
  co_await compare_records();
}

Task<> PartitionCopy::pad(skerry::kafka::Producer& producer) const {
  // Kafka's retention and its search by time also look at the deleted records of a segment.
  std::int64_t in_source = 0;
  const std::vector<Record> first = co_await source_.read(partition_, in_source);
  Record padding{.topic = partition_.topic, .partition = partition_.partition, .key = ""};
  if (!first.empty()) padding.timestamp = first.front().timestamp;
  padding.offset = found_.end;
  for (std::int64_t deleted = found_.first; deleted < moved_.start();) {
    std::vector<Record> records;
    const std::int64_t end = std::min(moved_.start(), padding.offset + kMaxPaddingInFlight);
    for (; padding.offset < end; ++padding.offset) records.push_back(padding);
    co_await send_in_order(producer, std::move(records));
    if (end < moved_.start() && end - deleted < kMaxStoredPadding) continue;
    co_await skerry::kafka::internal::delete_records_before(target_.options(), partition_, end);
    deleted = end;
  }
}

Task<> PartitionCopy::fill(skerry::kafka::Producer& producer) {
  co_await producer.prepare(partition_.topic);
  if (found_.first < moved_.start()) co_await pad(producer);
  for (std::int64_t in_source = 0;;) {
    std::vector<Record> records = co_await source_.read(partition_, in_source);
    if (records.empty()) co_return;
    std::erase_if(records, [this](const Record& record) { return record.offset < found_.end; });
    co_await send_in_order(producer, std::move(records));
  }
}

}  // namespace skerry::platform::data_move
