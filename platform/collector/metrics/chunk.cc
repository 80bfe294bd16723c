// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/chunk.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <optional>
#include <span>
#include <utility>

namespace skerry::platform::collector::tsdb {
namespace {

constexpr std::array<double, 10> kPowersOfTen{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9};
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

/// Reads a value whose code starts with 11. Inlined, so that the reader and the state stay in registers.
[[gnu::always_inline]] inline void decode_irregular_value(BitReader& reader, ChunkState& state) {
  if (reader.take(3) == 0b110) {
    state.places = static_cast<std::uint8_t>(reader.take(4));
    if (state.places >= kPowersOfTen.size()) state.places = reader.refuse();
    std::uint8_t order = kMantissaOrder;
    state.mantissa = reader.number(order);
    state.step = 0;
    state.bits = decimal_bits(state.mantissa, state.places);
    return;
  }
  state.bits ^= reader.difference();
}

bool decode_chunk(std::string_view bytes, Timestamp first, std::span<Sample> out) {
  BitReader reader(bytes);
  ChunkState state;
  Timestamp time = first;
  std::int64_t interval = 0;
  std::uint8_t time_order = 0;
  for (Sample& sample : out) {
    std::uint64_t next = reader.peek();
    // The bits of the time that come before the value in `next`.
    unsigned prefix = 1;
    if (next >> 63 != 0) {
      interval = wrapping_add(interval, reader.number_after(1, next, time_order));
      next = reader.peek();
      prefix = 0;
    }
    time = wrapping_add(time, interval);
    if (const std::uint64_t code = next << prefix >> 62; code < 0b10) {
      reader.skip(prefix + 1);
      state.step = 0;
    } else if (code == 0b10) {
      state.step = wrapping_add(state.step, reader.number_after(prefix + 2, next, state.value_order));
      state.mantissa = wrapping_add(state.mantissa, state.step);
      state.bits = decimal_bits(state.mantissa, state.places);
    } else {
      reader.skip(prefix);
      decode_irregular_value(reader, state);
    }
    sample = {time, std::bit_cast<double>(state.bits)};
  }
  return !reader.failed();
}

}  // namespace

void ChunkEncoder::append(Sample sample) {
  const bool is_first = writer_.begin_sample(sample.time, false);
  if (is_first) state_ = {};
  append_value(sample.value, is_first);
  state_.bits = std::bit_cast<std::uint64_t>(sample.value);
}

void ChunkEncoder::append(Timestamp time, const NativeHistogram& histogram) {
  if (histogram_ == nullptr) histogram_ = std::make_unique<std::string>();
  NativeHistogram previous;
  if (!writer_.begin_sample(time, true)) previous = unpack_histogram(*histogram_).value_or(previous);
  put_histogram(writer_, previous, histogram);
  *histogram_ = pack_histogram(histogram);
}

void ChunkEncoder::append_value(double value, bool is_first) {
  const std::uint64_t changed = std::bit_cast<std::uint64_t>(value) ^ state_.bits;
  if (changed == 0) {
    state_.step = 0;
    return writer_.put(0, 1);
  }
  if (const auto mantissa = exact_mantissa(value, state_.places); mantissa && !is_first) {
    writer_.put(0b10, 2);
    const std::int64_t step = *mantissa - state_.mantissa;
    writer_.put_number(step - state_.step, state_.value_order);
    state_.mantissa = *mantissa;
    state_.step = step;
    return;
  }
  for (unsigned places = 0; places < kPowersOfTen.size(); ++places) {
    const std::optional<std::int64_t> mantissa = exact_mantissa(value, places);
    if (!mantissa) continue;
    writer_.put(0b110U << 4 | places, 7);
    std::uint8_t order = kMantissaOrder;
    writer_.put_number(*mantissa, order);
    state_.places = static_cast<std::uint8_t>(places);
    state_.mantissa = *mantissa;
    state_.step = 0;
    return;
  }
  writer_.put(0b111, 3);
  writer_.put_difference(changed);
}

bool decode_chunks(std::string_view chunks, TimeRange range, std::vector<Sample>& out, std::size_t max_samples,
                   ChunkFindings* findings) {
  ByteReader reader(chunks);
  Timestamp previous = INT64_MIN;
  while (!reader.empty() && out.size() <= max_samples) {
    const std::optional<Chunk> chunk = take_chunk(reader);
    if (!chunk) return false;
    const auto [first, last] = chunk->range;
    if (last < range.from || first > range.to) continue;
    if (findings != nullptr) {
      findings->has_histograms = findings->has_histograms || chunk->has_histograms;
      findings->is_in_order = first > std::exchange(previous, last) && findings->is_in_order;
    }
    if (chunk->has_histograms) continue;
    const std::size_t before = out.size();
    out.resize(before + chunk->count);
    if (!decode_chunk(chunk->bits, first, std::span(out).subspan(before))) return false;
    if (first >= range.from && last <= range.to) continue;
    const auto outside = [&](const Sample& sample) { return sample.time < range.from || sample.time > range.to; };
    out.erase(std::remove_if(out.begin() + static_cast<std::ptrdiff_t>(before), out.end(), outside), out.end());
  }
  return true;
}

}  // namespace skerry::platform::collector::tsdb
