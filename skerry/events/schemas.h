// SPDX-License-Identifier: Apache-2.0
//
// Schemas is the record of the event schemas that services publish and subscribe to. It lives in one Kafka topic, so
// it needs no schema registry. Every Bus adds its own schemas, and refuses to publish a changed one that breaks a
// recorded subscriber; see docs/build/events.md.
//
//   Schemas schemas(producer, admin);
//   co_await schemas.forget("shop.orders", "retired-service");
#pragma once

#include <boost/describe/class.hpp>
#include <boost/describe/enum.hpp>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/events/schema.h"

namespace skerry::kafka {
class Admin;
class Producer;
}  // namespace skerry::kafka

namespace skerry::events {

/// The client property `skerry.schema.topic` overrides it. Only partition 0 is used.
inline constexpr std::string_view kDefaultSchemaTopic = "_skerry_schemas";
/// list() fails with RESOURCE_EXHAUSTED beyond this many entries.
inline constexpr std::size_t kMaxSchemaEntries = 100'000;

enum class SchemaRole : std::uint8_t { kPublisher, kSubscriber };
BOOST_DESCRIBE_ENUM(SchemaRole, kPublisher, kSubscriber)

struct SchemaEntry {
  std::string topic;
  SchemaRole role = SchemaRole::kPublisher;
  /// The publishing service, or the consumer group.
  std::string owner = {};
  EventSchema schema = {};

  friend bool operator==(const SchemaEntry&, const SchemaEntry&) = default;
};
BOOST_DESCRIBE_STRUCT(SchemaEntry, (), (topic, role, owner, schema))

/// Thread-safe. The producer and the admin client must outlive this object. All calls can fail like theirs.
class Schemas {
 public:
  Schemas(kafka::Producer& producer, kafka::Admin& admin);
  Schemas(const Schemas&) = delete;
  Schemas& operator=(const Schemas&) = delete;

  /// Returns every version that was published, and those of each subscriber that may be running, oldest first.
  Task<std::vector<SchemaEntry>> list();
  /// Adds an entry, and creates the topic if it is missing. A subscriber's entry replaces the one that was added
  /// before. The versions that a bus records for its groups are kept beside it.
  Task<> add(SchemaEntry entry);
  /// Removes a publisher's version, or all of a subscriber's versions of the type.
  Task<> remove(SchemaEntry entry);

  /// Records `name` as a subscriber to the latest version of each type in the topic, to protect a consumer that does
  /// not use this library. Returns the number of types. NOT_FOUND if none has been published there.
  Task<std::size_t> pin(std::string topic, std::string name);
  /// Removes a subscriber's entries for the topic and returns their number. NOT_FOUND if it has none.
  Task<std::size_t> forget(std::string topic, std::string name);

 private:
  kafka::Producer& producer_;
  kafka::Admin& admin_;
};

}  // namespace skerry::events
