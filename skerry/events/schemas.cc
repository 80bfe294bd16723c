// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/schemas.h"

#include <map>
#include <utility>

#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/events/retry/retry_topic.h"
#include "skerry/telemetry/log.h"

namespace skerry::events {
namespace {

std::string schema_topic_of(const kafka::Properties& properties) {
  const auto given = properties.find("skerry.schema.topic");
  return given == properties.end() ? std::string(kDefaultSchemaTopic) : given->second;
}

// The latest record with a key counts, so the topic may be compacted.
std::string schema_key(const SchemaEntry& entry) {
  std::vector<std::string> parts{entry.topic, entry.schema.type, entry.owner};
  if (entry.role == SchemaRole::kPublisher) parts.push_back(fmt::format("{:08x}", crc32c(to_json(entry.schema))));
  return to_json(parts);
}

}  // namespace

Schemas::Schemas(kafka::Producer& producer, kafka::Admin& admin)
    : producer_(producer), admin_(admin), topic_(schema_topic_of(admin.options().connection.properties)) {}

Task<bool> Schemas::topic_exists() {
  const Result<kafka::TopicDescription> found = co_await admin_.topic(topic_).result();
  if (!found && found.error().code() != Code::kNotFound) co_return found.error();
  co_return found.has_value();
}

Task<std::vector<SchemaEntry>> Schemas::list() {
  std::vector<SchemaEntry> entries;
  const bool exists = co_await topic_exists();
  if (!exists) co_return entries;
  std::map<std::string, std::int64_t> offsets;  // by key
  std::map<std::int64_t, SchemaEntry> latest;   // by offset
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
      latest.emplace(record.offset, *std::move(entry));
    }
    if (latest.size() > kMaxSchemaEntries) {
      co_return Error::resource_exhausted("{} has more than {} schemas: delete it, and services record theirs again",
                                          topic_, kMaxSchemaEntries);
    }
  }
  for (auto& [offset, entry] : latest) entries.push_back(std::move(entry));
  co_return entries;
}

Task<> Schemas::add(SchemaEntry entry) {
  const bool exists = co_await topic_exists();
  if (!exists) {
    kafka::TopicSpec spec = co_await internal::permanent_topic(admin_.options().connection.properties);
    spec.name = topic_;
    spec.partitions = 1;
    spec.config.erase("max.message.bytes");
    co_await admin_.ensure_topic(std::move(spec));
  }
  kafka::Record record{.topic = topic_, .partition = 0, .key = schema_key(entry), .value = to_json(entry)};
  co_await producer_.prepare(topic_);
  (void)co_await producer_.send(std::move(record));
}

Task<> Schemas::remove(SchemaEntry entry) {
  kafka::Record tombstone{.topic = topic_, .partition = 0, .key = schema_key(entry)};
  co_await producer_.prepare(topic_);
  (void)co_await producer_.send(std::move(tombstone));
}

Task<std::size_t> Schemas::pin(std::string topic, std::string name) {
  std::map<std::string, SchemaEntry> types;
  for (SchemaEntry& entry : co_await list()) {
    if (entry.topic != topic || entry.role != SchemaRole::kPublisher) continue;
    SchemaEntry& pinned = types[entry.schema.type];
    pinned = {topic, SchemaRole::kSubscriber, name, std::move(entry.schema)};
  }
  if (types.empty()) co_return Error::not_found("no schema has been published to {}: publish an event first", topic);
  for (const auto& [type, entry] : types) co_await add(entry);
  co_return types.size();
}

Task<std::size_t> Schemas::forget(std::string topic, std::string name) {
  std::size_t removed = 0;
  for (SchemaEntry& entry : co_await list()) {
    if (entry.topic != topic || entry.role != SchemaRole::kSubscriber || entry.owner != name) continue;
    co_await remove(std::move(entry));
    ++removed;
  }
  if (removed == 0) co_return Error::not_found("\"{}\" is not recorded as a subscriber of {}", name, topic);
  co_return removed;
}

}  // namespace skerry::events
