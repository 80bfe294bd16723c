// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/schema/schema_topic.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/events/dead_letters/retry_topic.h"
#include "skerry/telemetry/log.h"

namespace skerry::events::internal {
namespace {

std::string schema_topic_of(const kafka::Properties& properties) {
  const auto given = properties.find("skerry.schema.topic");
  return given == properties.end() ? std::string(kDefaultSchemaTopic) : given->second;
}

// The key of a subscriber's version has five parts, so that it cannot be that of a publisher with the same name.
constexpr std::size_t kVersionedKeyParts = 5;

std::string schema_key(const SchemaRecord& record) {
  const SchemaEntry& entry = record.entry;
  std::vector<std::string> parts{entry.topic, entry.schema.type, entry.owner};
  if (entry.role == SchemaRole::kPublisher) {
    parts.push_back(fmt::format("{:08x}", crc32c(to_json(entry.schema))));
  } else if (!record.version.empty()) {
    parts.insert(parts.end(), {"subscriber", record.version});
  }
  return to_json(parts);
}

std::string version_in_key(std::string_view key) {
  const auto parts = parse_json<std::vector<std::string>>(key);
  return parts && parts->size() == kVersionedKeyParts ? parts->back() : std::string();
}

}  // namespace

SchemaTopic::SchemaTopic(kafka::Producer& producer, kafka::Admin& admin)
    : producer_(producer), admin_(admin), topic_(schema_topic_of(admin.options().connection.properties)) {}

Task<bool> SchemaTopic::exists() const {
  const Result<kafka::TopicDescription> found = co_await admin_.topic(topic_).result();
  if (!found && found.error().code() != Code::kNotFound) co_return found.error();
  co_return found.has_value();
}

Task<std::vector<SchemaRecord>> SchemaTopic::read() const {
  std::vector<SchemaRecord> entries;
  if (!co_await exists()) co_return entries;
  std::map<std::string, std::int64_t> offsets;  // by key
  std::map<std::int64_t, SchemaRecord> latest;  // by offset
  const kafka::TopicPartition partition{topic_, 0};
  const kafka::Watermarks marks = co_await admin_.watermarks(partition);
  for (std::int64_t next = marks.first; next < marks.end;) {
    const std::vector<kafka::Record> records = co_await admin_.read_range(partition, next, marks.end);
    if (records.empty()) break;
    next = records.back().offset + 1;
    for (const kafka::Record& record : records) {
      if (const auto replaced = offsets.extract(record.key.value_or(""))) latest.erase(replaced.mapped());
      if (!record.value) continue;
      Result<SchemaEntry> entry = parse_json<SchemaEntry>(*record.value);
      if (!entry || entry->schema.fields.size() > kMaxSchemaFields) {
        log::warning("skipping an invalid record in the schema topic", {{"position", position_of(record).to_string()}});
        continue;
      }
      offsets.emplace(record.key.value_or(""), record.offset);
      std::string version = entry->role == SchemaRole::kSubscriber ? version_in_key(record.key.value_or("")) : "";
      latest.emplace(record.offset, SchemaRecord{*std::move(entry), std::move(version)});
    }
    if (latest.size() > kMaxSchemaEntries) {
      co_return Error::resource_exhausted("{} has more than {} schemas: delete it, and services record theirs again",
                                          topic_, kMaxSchemaEntries);
    }
  }
  for (auto& [offset, entry] : latest) entries.push_back(std::move(entry));
  co_return entries;
}

Task<> SchemaTopic::write(SchemaRecord record) const {
  if (!co_await exists()) {
    kafka::TopicSpec spec = co_await permanent_topic(admin_.options().connection.properties);
    spec.name = topic_;
    spec.partitions = 1;
    spec.config.erase("max.message.bytes");
    co_await admin_.ensure_topic(std::move(spec));
  }
  kafka::Record stored{.topic = topic_, .partition = 0, .key = schema_key(record), .value = to_json(record.entry)};
  co_await producer_.prepare(topic_);
  (void)co_await producer_.send(std::move(stored));
}

Task<> SchemaTopic::erase(SchemaRecord record) const {
  kafka::Record tombstone{.topic = topic_, .partition = 0, .key = schema_key(record)};
  co_await producer_.prepare(topic_);
  (void)co_await producer_.send(std::move(tombstone));
}

std::vector<SchemaEntry> entries_of(const std::vector<SchemaRecord>& records) {
  std::vector<SchemaEntry> entries;
  std::set<std::string> seen;
  for (const SchemaRecord& record : std::views::reverse(records)) {
    if (seen.insert(to_json(record.entry)).second) entries.push_back(record.entry);
  }
  std::ranges::reverse(entries);
  return entries;
}

}  // namespace skerry::events::internal
