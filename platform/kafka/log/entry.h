// SPDX-License-Identifier: Apache-2.0
//
// The encoding of a log entry: either a storage::Entry message, or a record batch preceded by a header. The header
// holds all that the log needs, so rebuilding an index parses no records. Pure; decoding is safe on arbitrary input.
//
//   std::string head = encode_batch_head(batch_head);          // the batch's bytes follow
//   auto entry = decode_entry(bytes);
//   if (auto* batch = std::get_if<BatchEntry>(&*entry)) ...
//
// If the first byte is 1, the header (little-endian) and the RecordBatch follow. If it is 2, the message follows.
#pragma once

#include <string>
#include <string_view>
#include <variant>

#include "platform/kafka/log/storage.pb.h"
#include "platform/kafka/log/types.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::log {

inline constexpr std::size_t kBatchHeadBytes = 55;

struct BatchHead {
  PartitionKey partition;
  /// Less than the RecordBatch's own if compaction has removed the batches before it.
  Offset base_offset = 0;
  std::int32_t last_offset_delta = 0;
  Timestamp max_timestamp{};
  Timestamp appended_at{};
  ProducerId producer_id = kNoProducerId;
  std::int16_t producer_epoch = -1;
  std::int32_t base_sequence = -1;
  friend bool operator==(const BatchHead&, const BatchHead&) = default;

  Offset last_offset() const { return base_offset + last_offset_delta; }
};

struct BatchEntry {
  BatchHead head;
  std::string_view batch;
};

std::string encode_batch_head(const BatchHead& head);
std::string encode_entry(const storage::Entry& entry);

/// The batch is a view into `bytes`. Fails with DataLoss for an invalid entry.
Result<std::variant<BatchEntry, storage::Entry>> decode_entry(std::string_view bytes);

/// Writes base offset and leader epoch where a RecordBatch has them; neither is covered by its checksum. Source:
/// "Record Batch" of the Kafka documentation. Precondition: at least kRecordBatchHeadBytes bytes.
void place_batch(std::string& batch, Offset base_offset);
/// Returns the base offset stored in the batch. Same precondition.
Offset placed_at(std::string_view batch);
/// True if compaction has removed all records of the batch.
bool is_emptied(std::string_view batch);
inline constexpr std::size_t kRecordBatchHeadBytes = 61;

}  // namespace skerry::platform::kafka::log
