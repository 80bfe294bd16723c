// SPDX-License-Identifier: Apache-2.0
//
// Test support: compresses records as a producer would.
//
//   std::string batch = compressed_batch(records, Compression::kLz4);
#pragma once

#include <algorithm>
#include <span>
#include <string>
#include <string_view>

#include "platform/kafka/protocol/compression.h"
#include "platform/kafka/protocol/records.h"
#include "platform/kafka/protocol/wire.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::kafka::protocol {

/// Snappy as the Java library writes it: its header, and blocks of at most `block_bytes`.
inline std::string snappy_of_java(std::string_view bytes, std::size_t block_bytes) {
  std::string out("\x82SNAPPY\0\0\0\0\1\0\0\0\1", 16);
  for (; !bytes.empty(); bytes.remove_prefix(std::min(block_bytes, bytes.size()))) {
    const std::string block = compress(Compression::kSnappy, bytes.substr(0, block_bytes));
    Writer(out).integer(static_cast<std::int32_t>(block.size()));
    out += block;
  }
  return out;
}

/// Builds a batch with `bytes` as its record data, marked as compressed with `codec`.
inline std::string batch_around(std::span<const NewRecord> records, Compression codec, std::string_view bytes,
                                BatchFields fields = {}) {
  constexpr std::size_t kChecksumAt = 17;
  constexpr std::size_t kAttributesAt = 21;
  fields.attributes = static_cast<std::int16_t>(codec);
  const std::string plain = write_batch(records, fields);
  const std::string covered = plain.substr(kAttributesAt, kRecordBatchHeaderBytes - kAttributesAt) + std::string(bytes);
  std::string batch = plain.substr(0, 8);
  Writer writer(batch);
  writer.integer(static_cast<std::int32_t>(kAttributesAt - kRecordBatchLengthEnd + covered.size()));
  batch += plain.substr(kRecordBatchLengthEnd, kChecksumAt - kRecordBatchLengthEnd);
  writer.integer(static_cast<std::int32_t>(crc32c(covered)));
  return batch + covered;
}

inline std::string compressed_batch(std::span<const NewRecord> records, Compression codec,
                                    const BatchFields& fields = {}) {
  const std::string plain = write_batch(records);
  return batch_around(records, codec, compress(codec, std::string_view(plain).substr(kRecordBatchHeaderBytes)), fields);
}

}  // namespace skerry::platform::kafka::protocol
