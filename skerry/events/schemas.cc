// SPDX-License-Identifier: Apache-2.0
#include "skerry/events/schemas.h"

#include <map>
#include <utility>

#include "skerry/events/schema/schema_topic.h"

namespace skerry::events {

using internal::SchemaRecord;
using internal::SchemaTopic;

Schemas::Schemas(kafka::Producer& producer, kafka::Admin& admin) : producer_(producer), admin_(admin) {}

Task<std::vector<SchemaEntry>> Schemas::list() {
  const SchemaTopic topic(producer_, admin_);
  co_return internal::entries_of(co_await topic.read());
}

Task<> Schemas::add(SchemaEntry entry) {
  const SchemaTopic topic(producer_, admin_);
  SchemaRecord record{.entry = std::move(entry)};
  co_await topic.write(std::move(record));
}

Task<> Schemas::remove(SchemaEntry entry) {
  const SchemaTopic topic(producer_, admin_);
  SchemaRecord unversioned{.entry = entry};
  co_await topic.erase(std::move(unversioned));
  if (entry.role == SchemaRole::kPublisher) co_return;
  for (SchemaRecord& record : co_await topic.read()) {
    const SchemaEntry& other = record.entry;
    if (other.role != entry.role || other.topic != entry.topic || other.owner != entry.owner) continue;
    if (other.schema.type == entry.schema.type) co_await topic.erase(std::move(record));
  }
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
  const SchemaTopic stored(producer_, admin_);
  std::vector<SchemaRecord> records = co_await stored.read();
  std::erase_if(records, [&](const SchemaRecord& record) {
    return record.entry.topic != topic || record.entry.role != SchemaRole::kSubscriber || record.entry.owner != name;
  });
  if (records.empty()) co_return Error::not_found("\"{}\" is not recorded as a subscriber of {}", name, topic);
  for (const SchemaRecord& record : records) co_await stored.erase(record);
  co_return internal::entries_of(records).size();
}

}  // namespace skerry::events
