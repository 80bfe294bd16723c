// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/chunk_format.h"

namespace skerry::platform::collector::tsdb {

std::optional<Chunk> take_chunk(ByteReader& reader) {
  const Timestamp first = unzigzag(reader.varint());
  const Timestamp last = wrapping_add(first, static_cast<std::int64_t>(reader.varint()));
  std::uint64_t count = reader.varint();
  const std::string_view bits = reader.text();
  const bool has_histograms = count > kHistogramChunk;
  if (has_histograms) count -= kHistogramChunk;
  if (reader.failed() || count > (has_histograms ? kMaxChunkHistograms : kMaxChunkSamples)) return std::nullopt;
  return Chunk{{first, last}, static_cast<std::uint32_t>(count), has_histograms, bits};
}

bool ChunkWriter::begin_sample(Timestamp time, bool is_histogram) {
  const bool is_full = count_ == (is_histogram ? kMaxChunkHistograms : kMaxChunkSamples);
  if (count_ > 0 && (is_full || time <= range_.to || is_histogram != has_histograms_)) {
    bytes_.insert(open_at_, open_chunk_header());
    open_at_ = static_cast<std::uint32_t>(bytes_.size());
    ++complete_;
    count_ = 0;
    free_bits_ = 0;
  }
  if (count_ == 0) {
    range_ = {time, time};
    interval_ = 0;
    time_order_ = 0;
    has_histograms_ = is_histogram;
  }
  const std::int64_t interval = time - range_.to;
  put(interval == interval_ ? 0 : 1, 1);
  if (interval != interval_) put_number(interval - interval_, time_order_);
  range_.to = time;
  interval_ = interval;
  return ++count_ == 1;
}

void ChunkWriter::put(std::uint64_t bits, unsigned count) {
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

void ChunkWriter::put_number(std::int64_t number, std::uint8_t& order) {
  const std::uint64_t code = zigzag(number);
  const std::uint64_t shifted = code + (std::uint64_t{1} << order);
  const auto width = static_cast<unsigned>(std::bit_width(shifted));
  put(0, width - order - 1);
  put(shifted, width);
  order = next_order(order, code);
}

void ChunkWriter::put_difference(std::uint64_t changed) {
  const auto leading = static_cast<unsigned>(std::min(std::countl_zero(changed), 31));
  const auto trailing_bytes = static_cast<unsigned>(std::countr_zero(changed) / 8);
  put(leading << 3 | trailing_bytes, 8);
  put(changed >> trailing_bytes * 8, 64 - leading - trailing_bytes * 8);
}

std::string ChunkWriter::open_chunk_header() const {
  std::string header;
  put_varint(header, zigzag(range_.from));
  put_varint(header, static_cast<std::uint64_t>(range_.to - range_.from));
  put_varint(header, count_ + (has_histograms_ ? kHistogramChunk : 0));
  put_varint(header, bytes_.size() - open_at_);
  return header;
}

void ChunkWriter::copy_to(std::string& out) const {
  if (count_ > 0) out.append(bytes_, 0, open_at_).append(open_chunk_header()).append(bytes_, open_at_);
}

}  // namespace skerry::platform::collector::tsdb
