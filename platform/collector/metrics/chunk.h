// SPDX-License-Identifier: Apache-2.0
//
// Compresses the samples of one series without loss. A chunk is its first time, time span, sample count and a bit
// string; a series is a sequence of chunks. Per sample, the bit string holds:
//
//   time    0                the same interval as before
//           1 NUMBER         the change of the interval
//   value   0                the same value as before
//           10 NUMBER        a decimal with the same number of places: the change of its step, in the last place
//           110 PLACES NUMBER    any other decimal
//           111 ...          any other double: its XOR with the previous one, without leading and trailing zeros
//
// Most metrics are integers or short decimals, whose differences are much smaller than their XOR. A NUMBER is an
// exponential Golomb code whose order follows the size of the recent numbers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector::tsdb {

/// Bounds the work that a query spends on samples outside its range.
inline constexpr std::uint32_t kMaxChunkSamples = 512;

/// What the encoder and the decoder both know from the preceding samples.
struct ChunkState {
  Timestamp time = 0;
  std::int64_t interval = 0;
  std::uint64_t bits = 0;
  std::int64_t mantissa = 0;
  std::int64_t step = 0;
  std::uint8_t places = 0;
  std::uint8_t time_order = 0;
  std::uint8_t value_order = 0;
};

class ChunkEncoder {
 public:
  /// Precondition: times increase, and their magnitude is below 2^50.
  void append(Sample sample);
  /// Appends all chunks, including the incomplete one, to `out`.
  void copy_to(std::string& out) const;
  bool empty() const { return count_ == 0; }
  /// The number of chunks.
  std::size_t size() const { return complete_ + (empty() ? 0 : 1); }

 private:
  void append_value(double value);
  void put(std::uint64_t bits, unsigned count);
  void put_number(std::int64_t number, std::uint8_t& order);
  std::string open_chunk_header() const;

  /// The complete chunks, and from open_at_ the bit string of the last one.
  std::string bytes_;
  ChunkState state_;
  Timestamp first_ = 0;
  std::uint32_t open_at_ = 0;
  std::uint32_t complete_ = 0;
  std::uint16_t count_ = 0;
  std::uint8_t free_bits_ = 0;
};

/// Appends the samples within `range` to `out`. Accepts arbitrary bytes, and returns false if they are malformed.
/// Stops early once `out` has more than `max_samples`.
bool decode_chunks(std::string_view chunks, TimeRange range, std::vector<Sample>& out,
                   std::size_t max_samples = SIZE_MAX);

}  // namespace skerry::platform::collector::tsdb
