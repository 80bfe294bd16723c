// SPDX-License-Identifier: Apache-2.0
//
// Test support for compaction: real record batches, and what a consumer finds in them.
//
//   co_await store.append({"t", 0}, real_batch({{.key = "k", .value = "v"}}));
//   std::vector<KeyedRecord> records = records_in(slice.records);
#pragma once

#include <gtest/gtest.h>

#include <ostream>
#include <string>
#include <vector>

#include "platform/kafka/log/types.h"
#include "platform/kafka/testing/compressed_batch.h"

namespace skerry::platform::kafka::log {

struct KeyedRecord {
  Offset offset = 0;
  protocol::NewRecord record;
  friend bool operator==(const KeyedRecord&, const KeyedRecord&) = default;
  friend std::ostream& operator<<(std::ostream& out, const KeyedRecord& one) {
    return out << one.offset << ':' << one.record.key.value_or("null") << '=' << one.record.value.value_or("null");
  }
};

inline Batch real_batch(const std::vector<protocol::NewRecord>& records,
                        protocol::Compression codec = protocol::Compression::kNone,
                        const protocol::BatchFields& fields = {}) {
  std::string bytes = protocol::compressed_batch(records, codec, fields);
  const std::int64_t newest = protocol::RecordBatch::parse(bytes)->max_timestamp();
  return {.producer_id = fields.producer_id,
          .producer_epoch = fields.producer_epoch,
          .base_sequence = fields.base_sequence,
          .last_offset_delta = static_cast<std::int32_t>(records.size()) - 1,
          .max_timestamp = from_milliseconds(newest),
          .bytes = std::move(bytes)};
}

/// The records of concatenated batches. Fails the test if a batch is invalid.
inline std::vector<KeyedRecord> records_in(std::string_view bytes) {
  using Text = std::optional<std::string>;
  std::vector<KeyedRecord> records;
  while (!bytes.empty()) {
    const protocol::RecordBatch batch = protocol::RecordBatch::parse(bytes).value();
    EXPECT_TRUE(batch.has_valid_checksum());
    EXPECT_EQ(batch.leader_epoch(), kLeaderEpoch);
    const std::string plain = protocol::decompress(batch.compression(), batch.records(), 1 << 20).value();
    protocol::RecordReader reader(batch, plain);
    while (const auto view = reader.next())
      records.push_back({view->offset, {Text(view->key), Text(view->value), headers_of(*view), view->timestamp}});
    EXPECT_TRUE(reader.finish());
    bytes.remove_prefix(batch.size());
  }
  return records;
}

}  // namespace skerry::platform::kafka::log
