// SPDX-License-Identifier: Apache-2.0
//
// EventSchema lists the fields of an event type, and the functions here compare two versions of it. The bus uses them
// to refuse a change that breaks a subscriber, and skerry_event_contract to fail the build; see docs/build/events.md.
// Does no I/O.
//
//   auto problems = events::incompatibilities(events::schema_of<Paid>(), events::schema_of<Ship>());
#pragma once

#include <boost/describe/class.hpp>

#include <cstddef>
#include <string>
#include <vector>

namespace skerry::events {

/// Further fields of a type, including nested ones, are not checked.
inline constexpr std::size_t kMaxSchemaFields = 2'000;

struct SchemaField {
  /// What identifies the field on the wire: "items[].sku" in JSON, the numbers "3.1" in protobuf.
  std::string id;
  /// The id of the enclosing field. Empty at the top.
  std::string parent = {};
  /// The path in the source code.
  std::string name = {};
  /// Such as "string", "int32", "enum", "array" or "repeated message".
  std::string type = {};
  /// A reader fails without the field.
  bool required = false;
  /// A writer may leave the field out.
  bool optional = false;
  /// The values of an enum in JSON, where a reader rejects all others.
  std::vector<std::string> values = {};

  friend bool operator==(const SchemaField&, const SchemaField&) = default;
};
BOOST_DESCRIBE_STRUCT(SchemaField, (), (id, parent, name, type, required, optional, values))

struct EventSchema {
  /// See event_type().
  std::string type;
  /// "json" or "protobuf".
  std::string format = {};
  /// Nested fields follow the field that encloses them.
  std::vector<SchemaField> fields = {};

  friend bool operator==(const EventSchema&, const EventSchema&) = default;
};
BOOST_DESCRIBE_STRUCT(EventSchema, (), (type, format, fields))

/// Returns why `reader` cannot read some events of `writer`: one sentence for each field, which starts with its name.
std::vector<std::string> incompatibilities(const EventSchema& writer, const EventSchema& reader);

/// Returns what `reader` loses when the writer changes from `before` to `now`: new incompatibilities, and its fields
/// that are no longer sent.
std::vector<std::string> breaking_changes(const EventSchema& before, const EventSchema& now, const EventSchema& reader);

/// Returns what breaks when types change: for subscribers that still have `before`, and for new subscribers that read
/// the events which are already in a topic. It does not compare rules (skerry/base/rules.h).
std::vector<std::string> contract_violations(const std::vector<EventSchema>& before,
                                             const std::vector<EventSchema>& now);

}  // namespace skerry::events
