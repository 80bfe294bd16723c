// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/dead_letters/overtaking.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "skerry/events/internal/key_placement.h"
#include "skerry/kafka/internal/partitioner.h"

namespace skerry::events::internal {
namespace {

using LettersByKey = std::multimap<std::string, const DeadLetter*>;

bool is_later_event(const kafka::Record& record, const DeadLetter& letter) {
  // The outbox may have sent the letter's own event twice.
  const std::string* id = record.header("ce_id");
  const std::string* dead_id = letter.record.header("ce_id");
  if (id != nullptr && dead_id != nullptr && *id == *dead_id) return false;
  const RecordPosition& died = letter.death.position;
  return record.partition == died.partition ? record.offset > died.offset : record.timestamp >= letter.death.timestamp;
}

void note_overtaking(const kafka::Record& record, LettersByKey& letters, OvertakenLetters& found) {
  // Tombstones and instructions reach no handler.
  if (!record.key || !record.value || record.header("dlq_redrive") != nullptr) return;
  for (auto [next, end] = letters.equal_range(*record.key); next != end;) {
    if (is_later_event(record, *next->second)) {
      found.try_emplace(next->second->death.position,
                        fmt::format("its key has gone on with {}", position_of(record).to_string()));
      next = letters.erase(next);
    } else {
      ++next;
    }
  }
}

Task<> search_partition(kafka::Admin& admin, kafka::TopicPartition where, LettersByKey letters,
                        const std::set<RecordPosition>* unhandled, OvertakenLetters& found) {
  const kafka::Watermarks marks = co_await admin.watermarks(where);
  std::int64_t next = marks.end;
  for (const auto& [key, letter] : letters) {
    const RecordPosition& died = letter->death.position;
    const bool is_here = died.partition == where.partition;
    next = std::min(next, is_here ? died.offset + 1 : marks.first);
    if (is_here && died.offset + 1 < marks.first)
      found.try_emplace(died, "the events after it have expired, so its key may have gone on");
  }
  while (next < marks.end && !letters.empty()) {
    const std::vector<kafka::Record> records = co_await admin.read_range(where, next, marks.end);
    next = records.empty() ? marks.end : records.back().offset + 1;
    for (const kafka::Record& record : records) {
      if (!unhandled->contains(position_of(record))) note_overtaking(record, letters, found);
    }
  }
}

Task<> search_topic(kafka::Admin& admin, std::string topic, LettersByKey letters,
                    const std::set<RecordPosition>* unhandled, OvertakenLetters& found) {
  const kafka::TopicDescription description = co_await admin.topic(topic);
  const auto count = static_cast<std::int32_t>(description.partitions.size());
  std::map<std::int32_t, LettersByKey> by_partition;
  for (const auto& [key, letter] : letters) {
    const std::int32_t died = letter->death.position.partition;
    if (died < count) by_partition[died].emplace(key, letter);
    if (count == 0 || !is_from_this_library(letter->record)) continue;
    // Added partitions may have moved the key.
    const std::int32_t present = kafka::internal::partition_for_key(key, count);
    if (present != died) by_partition[present].emplace(key, letter);
  }
  for (auto& [partition, of_partition] : by_partition) {
    const kafka::TopicPartition where{topic, partition};
    co_await search_partition(admin, where, std::move(of_partition), unhandled, found);
  }
}

}  // namespace

Task<OvertakenLetters> find_overtaken(kafka::Admin& admin, std::string topic, const std::vector<DeadLetter>* letters,
                                      const std::set<RecordPosition>* unhandled) {
  LettersByKey keyed;
  for (const DeadLetter& letter : *letters) {
    if (letter.record.key && !letter.death.key_held) keyed.emplace(*letter.record.key, &letter);
  }
  OvertakenLetters found;
  if (keyed.empty()) co_return found;
  const Result<> searched = co_await search_topic(admin, topic, keyed, unhandled, found).result();
  if (searched || searched.error().code() == Code::kNotFound) co_return found;
  if (searched.error().code() != Code::kPermissionDenied) co_return searched.error();
  for (const auto& [key, letter] : keyed) {
    found.try_emplace(letter->death.position,
                      fmt::format("its key may have gone on, which takes the permission Read on {} to tell", topic));
  }
  co_return found;
}

}  // namespace skerry::events::internal
