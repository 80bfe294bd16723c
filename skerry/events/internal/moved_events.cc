// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/internal/moved_events.h"

#include <algorithm>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/json.h"
#include "skerry/events/dead_letter.h"
#include "skerry/events/outbox/shards.h"
#include "skerry/events/replay/checkpoint.h"
#include "skerry/events/replay/replay_format.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/events/subscriber/retry_queue.h"

namespace skerry::events::internal {
namespace {

// The source of a record without CloudEvents headers starts with this, and its id is "partition-offset-timestamp".
constexpr std::string_view kPlainRecordSource = "kafka:";

struct ReplayAddress {
  std::string topic;
  std::string group;
};
BOOST_DESCRIBE_STRUCT(ReplayAddress, (), (topic, group))

/// A row by the names of its columns. MySQL returns some texts as bytes.
struct NamedCells {
  std::span<const std::string> columns;
  std::vector<sql::Value>& values;

  template <class T>
  T* find(std::string_view column) const {
    const auto found = std::ranges::find(columns, column);
    return found == columns.end() ? nullptr
                                  : std::get_if<T>(&values[static_cast<std::size_t>(found - columns.begin())]);
  }
  std::string* text(std::string_view column) const {
    auto* blob = find<sql::Blob>(column);
    return blob != nullptr ? &blob->bytes : find<std::string>(column);
  }
};

}  // namespace

Result<> add_outbox_columns(std::span<const std::string> columns, std::vector<sql::Value>& row) {
  const NamedCells cells{columns, row};
  const std::string* stored = cells.text("record");
  const auto* position = cells.find<std::int64_t>("position");
  if (stored == nullptr || position == nullptr) return fail(Error::data_loss("a row of the outbox has no record"));
  Result<kafka::Record> record = load_record(*stored);
  if (!record) return fail(std::move(record));
  const std::uint32_t hash = record->key ? crc32c(*record->key) : static_cast<std::uint32_t>(*position);
  row.emplace_back(std::int64_t{outbox_shard(hash)});
  row.emplace_back(std::int64_t{outbox_lane(record->topic, hash)});
  return {};
}

void MovedEvents::learn(const kafka::Record& record) {
  if (record.header("dlq_reason") == nullptr || original_topics_.contains(record.topic)) return;
  const Result<DeadLetter> letter = exhume(record);
  if (letter && dead_letter_topic(letter->death.position.topic, letter->death.group) == record.topic) {
    original_topics_[record.topic] = letter->death.position.topic;
  }
}

void MovedEvents::learn(const std::string& group, const kafka::PartitionOffset& commit) {
  original_topics_.try_emplace(dead_letter_topic(commit.partition.topic, group), commit.partition.topic);
}

// The name of a record starts with its partition and its offset.
std::string MovedEvents::moved_name(const std::string& topic, std::string name, char separator) const {
  std::string_view rest = name;
  const auto partition = parse_number<std::int32_t>(take_until(rest, separator));
  const auto offset = parse_number<std::int64_t>(take_until(rest, separator));
  if (!partition || !offset || rest.empty()) return name;
  const std::int64_t moved = offsets_.record({topic, *partition}, *offset);
  return moved == *offset ? name : fmt::format("{1}{0}{2}{0}{3}", separator, *partition, moved, rest);
}

void MovedEvents::move_letter_headers(kafka::Record& record) const {
  const auto move_header = [this](kafka::Header& header, const kafka::TopicPartition& partition) {
    const auto offset = parse_number<std::int64_t>(header.value);
    if (!offset) return;
    const std::int64_t moved = offsets_.record(partition, *offset);
    if (moved != *offset) header.value = std::to_string(moved);
  };
  for (kafka::Header& header : record.headers) {
    if (header.name == "dlq_offset") {
      const std::string* topic = record.header("dlq_topic");
      const std::string* text = record.header("dlq_partition");
      const auto partition = text == nullptr ? std::nullopt : parse_number<std::int32_t>(*text);
      if (topic != nullptr && partition) move_header(header, {*topic, *partition});
    } else if (header.name == "dlq_resolved") {
      move_header(header, record.where());
    } else if (header.name == "dlq_resolved_event") {
      const auto original = original_topics_.find(record.topic);
      if (original != original_topics_.end()) header.value = moved_name(original->second, header.value, ' ');
    }
  }
}

void MovedEvents::move_replay_request(kafka::Record& record) const {
  if (!record.topic.ends_with(".retry") || !record.value) return;
  const Result<ReplayAddress> address = parse_json<ReplayAddress>(*record.value);
  if (!address) return;
  std::optional<ReplayRequest> request = request_in(record, address->topic, address->group);
  if (!request || request->cancel) return;
  const kafka::TopicPartition replayed{request->topic, record.where().partition};
  for (std::int64_t* offset : {&request->first, &request->from, &request->end}) {
    *offset = offsets_.position(replayed, *offset);
  }
  record.value = request_record(*request, replayed.partition).value;
}

void MovedEvents::move(kafka::Record& record) const {
  move_letter_headers(record);
  move_replay_request(record);
  record.offset = offsets_.record(record.where(), record.offset);
}

void MovedEvents::move(const std::string& group, kafka::PartitionOffset& commit) const {
  const kafka::TopicPartition& partition = commit.partition;
  commit.offset = offsets_.position(partition, commit.offset);
  std::optional<ReplayState> state = state_in(commit.metadata);
  if (!state) return;
  for (std::int64_t* offset : {&state->from, &state->processed, &state->until}) {
    *offset = offsets_.position(partition, *offset);
  }
  if (state->cancelled_at) state->cancelled_at = offsets_.position(partition, *state->cancelled_at);
  // Only the requests behind this offset are new.
  if (state->request_offset >= 0 && state->request_offset < kAllLettersOfKey) {
    const kafka::TopicPartition requests{retry_topic(partition.topic, group), partition.partition};
    state->request_offset = offsets_.position(requests, state->request_offset + 1) - 1;
  }
  const std::int64_t serial = serial_in(commit.metadata);
  commit.metadata = serial > 0 ? with_serial(metadata_of(*state), serial) : metadata_of(*state);
}

Result<> MovedEvents::move(std::string_view table, std::span<const std::string> columns,
                           std::vector<sql::Value>& row) const {
  if (std::ranges::find(kTablesWithOffsets, table) == kTablesWithOffsets.end()) return {};
  const NamedCells cells{columns, row};
  if (std::string* stored = cells.text("record")) {
    Result<kafka::Record> record = load_record(*stored);
    if (!record) return fail(std::move(record));
    const kafka::Record before = *record;
    move(*record);
    if (*record != before) *stored = store_record(*record);
    auto* lane = cells.find<std::int64_t>("lane");
    if (table == "skerry_retries" && lane != nullptr) *lane = retry_lane(*record);
  }
  if (table == "skerry_inbox") {
    const std::string* source = cells.text("source");
    std::string* id = cells.text("id");
    if (source == nullptr || id == nullptr || !source->starts_with(kPlainRecordSource)) return {};
    *id = moved_name(source->substr(kPlainRecordSource.size()), *id, '-');
    return {};
  }
  const std::string* topic = cells.text("topic");
  const auto* number = cells.find<std::int64_t>("partition");
  if (topic == nullptr || number == nullptr) return {};
  const kafka::TopicPartition partition{*topic, static_cast<std::int32_t>(*number)};
  for (const char* column : {"offset", "record_offset"}) {
    if (auto* offset = cells.find<std::int64_t>(column)) *offset = offsets_.record(partition, *offset);
  }
  // A checkpoint without a gap has 0 there.
  const auto* gap_end = cells.find<std::int64_t>("gap_end");
  const bool has_gap = gap_end != nullptr && *gap_end > 0;
  for (const std::string_view column : {"next_offset", "gap_first", "gap_end"}) {
    auto* offset = cells.find<std::int64_t>(column);
    if (offset != nullptr && (has_gap || column == "next_offset")) *offset = offsets_.position(partition, *offset);
  }
  return {};
}

}  // namespace skerry::events::internal
