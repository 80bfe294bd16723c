// SPDX-License-Identifier: Apache-2.0
//
// Compresses native histograms without loss. In a chunk (chunk_format.h), each one is written as its difference to the
// one before it, and the first as that to an empty histogram:
//
//   0                    the same as before; nothing follows
//   1 LAYOUT WHOLE       LAYOUT is 0 if it is unchanged, or 1 and the schema, gauge flag, zero threshold and bounds.
//                        WHOLE is 1 if all counts of both histograms are whole numbers
//   sum, count, zero count, positive buckets, negative buckets
//
// Buckets are a 0 if their indexes are unchanged, or a 1, their number and the gaps between them; and then their
// counts. A whole count is a NUMBER for its change. Any other double is a 0 if it is unchanged, or a 1 and the changed
// bits.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/chunk_format.h"

namespace skerry::platform::collector::tsdb {

struct HistogramSample {
  Timestamp time = 0;
  HistogramPtr histogram;
};

/// Precondition: `histogram` is valid, and has been shrunk.
void put_histogram(ChunkWriter& writer, const NativeHistogram& previous, const NativeHistogram& histogram);

/// A chunk with only this histogram, for the write-ahead log.
std::string pack_histogram(const NativeHistogram& histogram);
/// Accepts arbitrary bytes, and returns nullopt unless they hold a valid histogram.
std::optional<NativeHistogram> unpack_histogram(std::string_view packed);

/// Appends the histograms within `range` to `out`, and adds the memory of the distinct ones to `bytes`. Accepts
/// arbitrary bytes, and returns false if they are malformed. Stops early once `bytes` exceeds `max_bytes`.
bool decode_histogram_chunks(std::string_view chunks, TimeRange range, std::vector<HistogramSample>& out,
                             std::size_t& bytes, std::size_t max_bytes = SIZE_MAX);

}  // namespace skerry::platform::collector::tsdb
