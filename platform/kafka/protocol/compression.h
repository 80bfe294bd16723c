// SPDX-License-Identifier: Apache-2.0
//
// The codecs of record batches. The broker passes compressed records through unchanged. It unpacks them to check a
// new batch, to find a record by timestamp, and to compact a topic.
//
//   std::string records = co_await decompress(batch.compression(), batch.records(), kMaxDecompressedBytes);
//   RecordReader reader(batch, records);
//
// The formats are those of Kafka's clients: gzip members (RFC 1952), Zstandard frames (RFC 8878), LZ4 frames, and for
// Snappy either one raw block (librdkafka) or the blocks of the Java library, with its header. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "platform/kafka/protocol/record_batch.h"
#include "skerry/base/result.h"

namespace skerry::platform::kafka::protocol {

/// Maximum decompressed size of one batch.
inline constexpr std::size_t kMaxDecompressedBytes = std::size_t{64} << 20;

/// Decompresses the bytes; kNone copies them. Slow, so run it in the blocking pool. Errors: CORRUPT_MESSAGE for
/// malformed or truncated input, MESSAGE_TOO_LARGE if the output exceeds `max_bytes`.
Result<std::string> decompress(Compression compression, std::string_view bytes, std::size_t max_bytes);

/// Compresses the bytes in a form that every client reads. Slow. Precondition: a known codec.
std::string compress(Compression compression, std::string_view bytes);

}  // namespace skerry::platform::kafka::protocol
