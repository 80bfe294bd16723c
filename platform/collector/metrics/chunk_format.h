// SPDX-License-Identifier: Apache-2.0
//
// What the chunks of floats (chunk.h) and of histograms (histogram_chunk.h) have in common. A chunk is its first time,
// its time span, its sample count and a bit string; the count of a chunk of histograms is raised by kHistogramChunk. A
// series is a sequence of chunks of both kinds, whose times may overlap. In the bit string, each sample begins with:
//
//   time    0                the same interval as before
//           1 NUMBER         the change of the interval
//
// A NUMBER is an exponential Golomb code whose order follows the size of the recent numbers.
#pragma once

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "platform/collector/metrics/bytes.h"
#include "platform/collector/metrics/series_storage.h"

namespace skerry::platform::collector::tsdb {

/// These bound the work that a query spends on samples outside its range.
inline constexpr std::uint32_t kMaxChunkSamples = 512;
inline constexpr std::uint32_t kMaxChunkHistograms = 128;
inline constexpr std::uint32_t kHistogramChunk = 1024;
inline constexpr unsigned kPeekBits = 57;
/// Keeps every NUMBER within the bits that one peek returns.
inline constexpr double kMaxMantissa = 0x1p50;

struct Chunk {
  TimeRange range;
  std::uint32_t count = 0;
  bool has_histograms = false;
  std::string_view bits;
};

/// Returns nullopt for malformed bytes.
std::optional<Chunk> take_chunk(ByteReader& reader);

inline std::uint8_t next_order(std::uint8_t order, std::uint64_t code) {
  return static_cast<std::uint8_t>((order + std::bit_width(code)) / 2);
}

/// Reads zeros beyond the end, and then reports a failure. Its position stays in a register only if every call
/// is inlined, which makes a query on floats a sixth faster.
class BitReader {
 public:
  explicit BitReader(std::string_view bytes) : bytes_(bytes) {}

  /// The next kPeekBits bits, at the most significant end.
  std::uint64_t peek() const {
    const std::size_t at = position_ / 8;
    std::uint64_t word = 0;
    if (at + 8 <= bytes_.size()) [[likely]] {
      std::memcpy(&word, bytes_.data() + at, 8);
    } else if (at < bytes_.size()) {
      std::memcpy(&word, bytes_.data() + at, bytes_.size() - at);
    }
    if constexpr (std::endian::native == std::endian::little) word = std::byteswap(word);
    return word << position_ % 8;
  }
  void skip(std::size_t count) { position_ += count; }
  /// Precondition: 1 <= count <= kPeekBits.
  std::uint64_t take(unsigned count) {
    const std::uint64_t bits = peek() >> (64 - count);
    skip(count);
    return bits;
  }
  [[gnu::always_inline]] std::int64_t number(std::uint8_t& order) {
    const auto zeros = static_cast<unsigned>(std::countl_zero(peek()));
    if (zeros + order >= kPeekBits) return refuse();
    skip(zeros);
    const std::uint64_t code = take(zeros + order + 1) - (std::uint64_t{1} << order);
    order = next_order(order, code);
    return unzigzag(code);
  }
  /// Skips `prefix` bits and reads a number. `ahead` is the result of peek(), which usually holds all of it.
  [[gnu::always_inline]] std::int64_t number_after(unsigned prefix, std::uint64_t ahead, std::uint8_t& order) {
    ahead <<= prefix;
    const unsigned width = 2 * static_cast<unsigned>(std::countl_zero(ahead)) + order + 1;
    if (prefix + width > kPeekBits) [[unlikely]] {
      skip(prefix);
      return number(order);
    }
    skip(prefix + width);
    const std::uint64_t code = (ahead >> (64 - width)) - (std::uint64_t{1} << order);
    order = next_order(order, code);
    return unzigzag(code);
  }
  /// Reads what ChunkWriter::put_difference() wrote.
  [[gnu::always_inline]] std::uint64_t difference() {
    const auto leading = static_cast<unsigned>(take(5));
    const auto trailing = static_cast<unsigned>(take(3)) * 8;
    if (leading + trailing >= 64) return refuse();
    const unsigned width = 64 - leading - trailing;
    const std::uint64_t high = width > 32 ? take(width - 32) << 32 : 0;
    return (high | take(std::min(width, 32U))) << trailing;
  }
  std::uint8_t refuse() {
    position_ = bytes_.size() * 8 + 1;
    return 0;
  }
  bool failed() const { return position_ > bytes_.size() * 8; }

 private:
  std::string_view bytes_;
  std::size_t position_ = 0;
};

class ChunkWriter {
 public:
  /// Starts a chunk unless the open one has room and only earlier samples, and returns whether it did. Precondition:
  /// the magnitude of `time` is below 2^50.
  bool begin_sample(Timestamp time, bool is_histogram);
  void put(std::uint64_t bits, unsigned count);
  void put_number(std::int64_t number, std::uint8_t& order);
  /// The bits in which a double differs from the one before it. Precondition: some do.
  void put_difference(std::uint64_t changed);

  /// Appends all chunks, including the open one, to `out`.
  void copy_to(std::string& out) const;
  /// The number of chunks.
  std::size_t size() const { return complete_ + (count_ == 0 ? 0 : 1); }

 private:
  std::string open_chunk_header() const;

  /// The complete chunks, and from open_at_ the bit string of the last one.
  std::string bytes_;
  TimeRange range_;
  std::int64_t interval_ = 0;
  std::uint32_t open_at_ = 0;
  std::uint32_t complete_ = 0;
  std::uint16_t count_ = 0;
  std::uint8_t free_bits_ = 0;
  std::uint8_t time_order_ = 0;
  bool has_histograms_ = false;
};

}  // namespace skerry::platform::collector::tsdb
