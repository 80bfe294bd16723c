// SPDX-License-Identifier: Apache-2.0
//
// Compresses the samples of one series without loss, into chunks (chunk_format.h). After its time, a float is:
//
//   0                    the same value as before
//   10 NUMBER            a decimal with the same number of places: the change of its step, in the last place
//   110 PLACES NUMBER    any other decimal
//   111 ...              any other double: its XOR with the previous one, without leading and trailing zeros
//
// Most metrics are integers or short decimals, whose differences are much smaller than their XOR.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/chunk_format.h"
#include "platform/collector/metrics/histogram_chunk.h"

namespace skerry::platform::collector::tsdb {

/// What the encoder and the decoder both know from the preceding floats.
struct ChunkState {
  std::uint64_t bits = 0;
  std::int64_t mantissa = 0;
  std::int64_t step = 0;
  std::uint8_t places = 0;
  std::uint8_t value_order = 0;
};

class ChunkEncoder {
 public:
  /// Precondition: the magnitude of the time is below 2^50. A sample that is not later than the last one starts a
  /// chunk.
  void append(Sample sample);
  /// Precondition: as above, and the histogram is valid.
  void append(Timestamp time, const NativeHistogram& histogram);
  /// Appends all chunks, including the incomplete one, to `out`.
  void copy_to(std::string& out) const { writer_.copy_to(out); }
  /// The number of chunks.
  std::size_t size() const { return writer_.size(); }

 private:
  void append_value(double value, bool is_first);

  ChunkWriter writer_;
  ChunkState state_;
  /// The last histogram, packed, so that it takes no more memory than it took of the log.
  std::unique_ptr<std::string> histogram_;
};

/// What the headers of the chunks within a range tell.
struct ChunkFindings {
  bool has_histograms = false;
  /// Whether each chunk begins after the one before it has ended.
  bool is_in_order = true;
};

/// Appends the floats within `range` to `out`. Accepts arbitrary bytes, and returns false if they are malformed.
/// Stops early once `out` has more than `max_samples`.
bool decode_chunks(std::string_view chunks, TimeRange range, std::vector<Sample>& out,
                   std::size_t max_samples = SIZE_MAX, ChunkFindings* findings = nullptr);

}  // namespace skerry::platform::collector::tsdb
