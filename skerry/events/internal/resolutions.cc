// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/resolutions.h"

#include <algorithm>

#include "skerry/async/scope.h"
#include "skerry/events/dead_letters/letter_format.h"

namespace skerry::events::internal {

Task<> Resolutions::start() {
  auto description = co_await admin_.topic(queue_).result();
  if (!description && description.error().code() == Code::kNotFound) co_return;
  const kafka::TopicDescription topic = co_await std::move(description);
  for (const kafka::PartitionDescription& partition : topic.partitions) {
    const kafka::TopicPartition where{queue_, partition.partition};
    const kafka::Watermarks marks = co_await admin_.watermarks(where);
    next_[partition.partition] = marks.end;
  }
}

Task<> Resolutions::refresh() {
  goes_on_.reset();
  for (auto& [partition, next] : next_) co_await read_partition(partition, next);
  if (goes_on_.value_or(true)) co_return;
  co_await Error::aborted("another redrive of {} is under way; when it has ended, list the letters that are left",
                          queue_);
}

Task<> Resolutions::read_partition(std::int32_t partition, std::int64_t& next) {
  const kafka::TopicPartition where{queue_, partition};
  const kafka::Watermarks marks = co_await admin_.watermarks(where);
  first_[partition] = marks.first;
  for (next = std::max(next, marks.first); next < marks.end;) {
    // Reading costs a fetch, and usually all new records are this object's.
    if (const auto own = written_.extract({partition, next})) {
      note({partition, own.mapped()}, true, true);
      ++next;
      continue;
    }
    const std::vector<kafka::Record> records = co_await admin_.read_range(where, next, marks.end);
    next = records.empty() ? marks.end : records.back().offset + 1;
    for (const kafka::Record& record : records) take(partition, record);
  }
}

void Resolutions::take(std::int32_t partition, const kafka::Record& record) {
  if (const std::string* event = resolved_event(record)) {
    events_[*event] = record.offset;
  } else if (const std::optional<std::int64_t> letter = resolved_offset(record)) {
    const std::string* how = record.header("dlq_resolution");
    note({partition, *letter}, written_.erase({partition, record.offset}) > 0, how != nullptr && *how == "redriven");
  }
}

void Resolutions::note(Position letter, bool is_own, bool is_redrive) {
  resolved_.insert(letter);
  if (!is_redrive || !redrives_) return;
  const bool was_first = redriven_here_.try_emplace(letter, is_own).first->second;
  if (was_first != is_own && !goes_on_) goes_on_ = was_first;
}

bool Resolutions::is_resolved(const DeadLetter& letter) const {
  if (const auto first = first_.find(letter.partition); first != first_.end() && letter.offset < first->second)
    return true;
  const auto event = events_.find(event_name(letter.record));
  return resolved_.contains({letter.partition, letter.offset}) ||
         (event != events_.end() && event->second > letter.offset);
}

Task<> Resolutions::write(std::vector<kafka::Record> records) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (kafka::Record& record : records) scope.go([this, &record] { return write_one(std::move(record)); });
    co_return;
  });
}

Task<> Resolutions::write_one(kafka::Record record) {
  const std::int64_t letter = resolved_offset(record).value_or(0);
  const kafka::Delivery stored = co_await producer_.send(std::move(record));
  written_[{stored.partition.partition, stored.offset}] = letter;
}

}  // namespace skerry::events::internal
