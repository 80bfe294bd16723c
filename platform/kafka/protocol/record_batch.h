// SPDX-License-Identifier: Apache-2.0
//
// RecordBatch is a view of one record batch in format 2, the unit that producers send, the log stores and consumers
// fetch. A batch is stored as received. The broker sets only the base offset and the leader epoch, which the checksum
// does not cover, so nothing is decompressed or recomputed.
//
//   RecordBatch batch = co_await RecordBatch::parse(bytes);      // the first batch of the bytes
//   co_await batch.validate();                                   // from a producer: checksum, counts
//   assign(bytes, 4711, 0);                                      // offset of its first record, leader epoch
//
// https://kafka.apache.org/documentation/#recordbatch
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::platform::kafka::protocol {

/// Up to the records: base offset i64, length of what follows i32, leader epoch i32, magic i8, CRC-32C u32 of what
/// follows, attributes i16, last offset delta i32, base timestamp i64, max timestamp i64, producer id i64, producer
/// epoch i16, base sequence i32, number of records i32. Big endian.
inline constexpr std::size_t kRecordBatchHeaderBytes = 61;
/// Size of the prefix that the length field excludes.
inline constexpr std::size_t kRecordBatchLengthEnd = 12;

inline constexpr std::int64_t kNoProducerId = -1;
inline constexpr std::int16_t kNoProducerEpoch = -1;
inline constexpr std::int32_t kNoSequence = -1;
inline constexpr std::int64_t kNoTimestamp = -1;

/// The attribute that marks the base timestamp as a delete horizon (KIP-534).
inline constexpr std::int16_t kDeleteHorizonAttribute = 0x40;

enum class Compression : std::uint8_t { kNone = 0, kGzip = 1, kSnappy = 2, kLz4 = 3, kZstd = 4 };
enum class TimestampType : std::uint8_t { kCreateTime = 0, kLogAppendTime = 1 };

/// An idempotent producer's sequence numbers wrap to 0 after 2^31 - 1.
std::int32_t advance_sequence(std::int32_t sequence, std::int32_t count);

class RecordBatch {
 public:
  /// Parses the first batch in `bytes`, which must outlive the view. Errors: CORRUPT_MESSAGE if it is truncated or has
  /// an invalid length, UNSUPPORTED_FOR_MESSAGE_FORMAT for formats 0 and 1.
  static Result<RecordBatch> parse(std::string_view bytes);

  /// Validates a producer's batch: checksum (CORRUPT_MESSAGE), record count against offset range (INVALID_RECORD),
  /// known codec (UNSUPPORTED_COMPRESSION_TYPE), not a control batch (INVALID_RECORD). Uncompressed records are also
  /// parsed and must fill the batch exactly.
  Result<> validate() const;

  bool has_valid_checksum() const;

  /// The whole batch and its size.
  std::string_view bytes() const { return bytes_; }
  std::size_t size() const { return bytes_.size(); }

  std::int64_t base_offset() const;
  std::int64_t last_offset() const { return base_offset() + last_offset_delta(); }
  std::int32_t leader_epoch() const;
  std::uint32_t checksum() const;
  std::int16_t attributes() const;
  std::int32_t last_offset_delta() const;
  /// Milliseconds since 1970.
  std::int64_t base_timestamp() const;
  std::int64_t max_timestamp() const;
  std::int64_t producer_id() const;
  std::int16_t producer_epoch() const;
  std::int32_t base_sequence() const;
  /// The sequence number of the last record. Precondition: base_sequence() is valid.
  std::int32_t last_sequence() const { return advance_sequence(base_sequence(), last_offset_delta()); }
  std::int32_t record_count() const;
  /// The records, compressed as the attributes say.
  std::string_view records() const { return bytes_.substr(kRecordBatchHeaderBytes); }

  /// The codec number from the attributes; values above kZstd are invalid.
  std::uint8_t compression_number() const { return static_cast<std::uint8_t>(attributes() & 0x07); }
  Compression compression() const { return static_cast<Compression>(compression_number()); }
  TimestampType timestamp_type() const { return static_cast<TimestampType>(attributes() >> 3 & 1); }
  bool is_transactional() const { return (attributes() & 0x10) != 0; }
  bool is_control() const { return (attributes() & 0x20) != 0; }
  /// The time from which compaction may remove the batch's tombstones, once compaction has set it.
  std::optional<std::int64_t> delete_horizon() const {
    return (attributes() & kDeleteHorizonAttribute) != 0 ? std::optional(base_timestamp()) : std::nullopt;
  }
  bool is_idempotent() const { return producer_id() != kNoProducerId; }

 private:
  explicit RecordBatch(std::string_view bytes) : bytes_(bytes) {}
  std::string_view bytes_;
};

/// Writes the base offset and leader epoch into the batch at `offset_in_bytes`. The checksum stays valid. Precondition:
/// a complete batch starts there.
void assign(std::string& bytes, std::int64_t base_offset, std::int32_t leader_epoch, std::size_t offset_in_bytes = 0);

}  // namespace skerry::platform::kafka::protocol
