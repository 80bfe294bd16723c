// SPDX-License-Identifier: Apache-2.0
//
// SchemaTopic reads and writes the records of the schema topic (skerry/events/schemas.h). The latest record with a key
// counts, so the topic may be compacted. The key names the topic, the type and the owner. A publisher's key adds the
// checksum of its schema, and that of a running subscriber its version. Thread-safe.
#pragma once

#include <string>
#include <vector>

#include "skerry/events/schemas.h"

namespace skerry::events::internal {

struct SchemaRecord {
  SchemaEntry entry;
  /// For a subscriber: identifies all the schemas with which a program reads in its group. Empty for a pinned entry,
  /// and for a program that does not tell its version.
  std::string version = {};

  friend bool operator==(const SchemaRecord&, const SchemaRecord&) = default;
};

class SchemaTopic {
 public:
  /// The clients must outlive this object.
  SchemaTopic(kafka::Producer& producer, kafka::Admin& admin);

  /// Oldest first.
  Task<std::vector<SchemaRecord>> read() const;
  /// Creates the topic if it is missing.
  Task<> write(SchemaRecord record) const;
  Task<> erase(SchemaRecord record) const;

 private:
  Task<bool> exists() const;

  kafka::Producer& producer_;
  kafka::Admin& admin_;
  const std::string topic_;
};

/// Returns the distinct entries, each at the place of its last record.
std::vector<SchemaEntry> entries_of(const std::vector<SchemaRecord>& records);

}  // namespace skerry::events::internal
