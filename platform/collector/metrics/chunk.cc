// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/chunk.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstring>
#include <optional>
#include <span>

#include "platform/collector/metrics/bytes.h"

namespace skerry::platform::collector::tsdb {
namespace {

constexpr std::array<double, 10> kPowersOfTen{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9};
/// Keeps every NUMBER within the bits that one peek returns.
constexpr double kMaxMantissa = 0x1p50;
constexpr unsigned kPeekBits = 57;
constexpr std::uint8_t kMantissaOrder = 12;

std::uint64_t decimal_bits(std::int64_t mantissa, unsigned places) {
  const auto whole = static_cast<double>(mantissa);
  return std::bit_cast<std::uint64_t>(places == 0 ? whole : whole / kPowersOfTen[places]);
}

std::optional<std::int64_t> exact_mantissa(double value, unsigned places) {
  const double scaled = value * kPowersOfTen[places];
  if (!(std::abs(scaled) < kMaxMantissa)) return std::nullopt;
  const auto mantissa = static_cast<std::int64_t>(scaled + std::copysign(0.5, scaled));
  if (decimal_bits(mantissa, places) != std::bit_cast<std::uint64_t>(value)) return std::nullopt;
  return mantissa;
}

std::uint8_t next_order(std::uint8_t order, std::uint64_t code) {
  return static_cast<std::uint8_t>((order + std::bit_width(code)) / 2);
}

/// Reads zeros beyond the end, and then reports a failure.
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
  std::int64_t number(std::uint8_t& order) {
    const auto zeros = static_cast<unsigned>(std::countl_zero(peek()));
    if (zeros + order >= kPeekBits) return refuse();
    skip(zeros);
    const std::uint64_t code = take(zeros + order + 1) - (std::uint64_t{1} << order);
    order = next_order(order, code);
    return unzigzag(code);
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

/// Reads a value whose code starts with 11.
void decode_irregular_value(BitReader& reader, ChunkState& state) {
  if (reader.take(3) == 0b110) {
    state.places = static_cast<std::uint8_t>(reader.take(4));
    if (state.places >= kPowersOfTen.size()) state.places = reader.refuse();
    std::uint8_t order = kMantissaOrder;
    state.mantissa = reader.number(order);
    state.step = 0;
    state.bits = decimal_bits(state.mantissa, state.places);
    return;
  }
  const auto leading = static_cast<unsigned>(reader.take(5));
  const auto trailing = static_cast<unsigned>(reader.take(3)) * 8;
  if (leading + trailing >= 64) return void(reader.refuse());
  const unsigned width = 64 - leading - trailing;
  const std::uint64_t high = width > 32 ? reader.take(width - 32) << 32 : 0;
  state.bits ^= (high | reader.take(std::min(width, 32U))) << trailing;
}

bool decode_chunk(std::string_view bytes, Timestamp first, std::span<Sample> out) {
  BitReader reader(bytes);
  ChunkState state{.time = first};
  for (Sample& sample : out) {
    std::uint64_t next = reader.peek();
    reader.skip(1);
    if (next >> 63 == 0) {
      next <<= 1;
    } else {
      state.interval = wrapping_add(state.interval, reader.number(state.time_order));
      next = reader.peek();
    }
    state.time = wrapping_add(state.time, state.interval);
    if (next >> 63 == 0) {
      reader.skip(1);
      state.step = 0;
    } else if (next >> 62 == 0b10) {
      reader.skip(2);
      state.step = wrapping_add(state.step, reader.number(state.value_order));
      state.mantissa = wrapping_add(state.mantissa, state.step);
      state.bits = decimal_bits(state.mantissa, state.places);
    } else {
      decode_irregular_value(reader, state);
    }
    sample = {state.time, std::bit_cast<double>(state.bits)};
  }
  return !reader.failed();
}

}  // namespace

void ChunkEncoder::put(std::uint64_t bits, unsigned count) {
  while (count > 0) {
    if (free_bits_ == 0) {
      bytes_.push_back(0);
      free_bits_ = 8;
    }
    const unsigned taken = std::min<unsigned>(count, free_bits_);
    count -= taken;
    free_bits_ = static_cast<std::uint8_t>(free_bits_ - taken);
    const std::uint64_t part = (bits >> count & ((1U << taken) - 1)) << free_bits_;
    bytes_.back() = static_cast<char>(static_cast<unsigned char>(bytes_.back()) | part);
  }
}

void ChunkEncoder::put_number(std::int64_t number, std::uint8_t& order) {
  const std::uint64_t code = zigzag(number);
  const std::uint64_t shifted = code + (std::uint64_t{1} << order);
  const auto width = static_cast<unsigned>(std::bit_width(shifted));
  put(0, width - order - 1);
  put(shifted, width);
  order = next_order(order, code);
}

void ChunkEncoder::append(Sample sample) {
  if (count_ == kMaxChunkSamples) {
    bytes_.insert(open_at_, open_chunk_header());
    open_at_ = static_cast<std::uint32_t>(bytes_.size());
    ++complete_;
    count_ = 0;
    free_bits_ = 0;
  }
  if (count_ == 0) {
    first_ = sample.time;
    state_ = {.time = sample.time};
  }
  const std::int64_t interval = sample.time - state_.time;
  put(interval == state_.interval ? 0 : 1, 1);
  if (interval != state_.interval) put_number(interval - state_.interval, state_.time_order);
  state_.time = sample.time;
  state_.interval = interval;
  append_value(sample.value);
  state_.bits = std::bit_cast<std::uint64_t>(sample.value);
  ++count_;
}

void ChunkEncoder::append_value(double value) {
  const std::uint64_t changed = std::bit_cast<std::uint64_t>(value) ^ state_.bits;
  if (changed == 0) {
    state_.step = 0;
    return put(0, 1);
  }
  if (const auto mantissa = exact_mantissa(value, state_.places); mantissa && count_ > 0) {
    put(0b10, 2);
    const std::int64_t step = *mantissa - state_.mantissa;
    put_number(step - state_.step, state_.value_order);
    state_.mantissa = *mantissa;
    state_.step = step;
    return;
  }
  for (unsigned places = 0; places < kPowersOfTen.size(); ++places) {
    const std::optional<std::int64_t> mantissa = exact_mantissa(value, places);
    if (!mantissa) continue;
    put(0b110U << 4 | places, 7);
    std::uint8_t order = kMantissaOrder;
    put_number(*mantissa, order);
    state_.places = static_cast<std::uint8_t>(places);
    state_.mantissa = *mantissa;
    state_.step = 0;
    return;
  }
  const auto leading = static_cast<unsigned>(std::min(std::countl_zero(changed), 31));
  const auto trailing_bytes = static_cast<unsigned>(std::countr_zero(changed) / 8);
  put(0b111U << 8 | leading << 3 | trailing_bytes, 11);
  put(changed >> trailing_bytes * 8, 64 - leading - trailing_bytes * 8);
}

std::string ChunkEncoder::open_chunk_header() const {
  std::string header;
  put_varint(header, zigzag(first_));
  put_varint(header, static_cast<std::uint64_t>(state_.time - first_));
  put_varint(header, count_);
  put_varint(header, bytes_.size() - open_at_);
  return header;
}

void ChunkEncoder::copy_to(std::string& out) const {
  if (!empty()) out.append(bytes_, 0, open_at_).append(open_chunk_header()).append(bytes_, open_at_);
}

bool decode_chunks(std::string_view chunks, TimeRange range, std::vector<Sample>& out, std::size_t max_samples) {
  ByteReader reader(chunks);
  while (!reader.empty() && out.size() <= max_samples) {
    const Timestamp first = unzigzag(reader.varint());
    const Timestamp last = wrapping_add(first, static_cast<std::int64_t>(reader.varint()));
    const std::uint64_t count = reader.varint();
    const std::string_view bits = reader.text();
    if (reader.failed() || count > kMaxChunkSamples) return false;
    if (last < range.from || first > range.to) continue;
    const std::size_t before = out.size();
    out.resize(before + count);
    if (!decode_chunk(bits, first, std::span(out).subspan(before))) return false;
    if (first >= range.from && last <= range.to) continue;
    const auto outside = [&](const Sample& sample) { return sample.time < range.from || sample.time > range.to; };
    out.erase(std::remove_if(out.begin() + static_cast<std::ptrdiff_t>(before), out.end(), outside), out.end());
  }
  return true;
}

}  // namespace skerry::platform::collector::tsdb
