// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/histogram_chunk.h"

#include <cmath>
#include <memory>
#include <utility>

namespace skerry::platform::collector::tsdb {
namespace {

using StoredBucket = NativeHistogram::Bucket;
using StoredBuckets = NativeHistogram::Buckets;

/// A sample in a vector that has just grown, and in the working copies of its readers.
constexpr std::size_t kDecodedHistogramBytes = 8 * sizeof(HistogramSample);

std::uint64_t bits_of(double value) { return std::bit_cast<std::uint64_t>(value); }
bool is_whole(double count) { return !std::signbit(count) && count < kMaxMantissa && count == std::floor(count); }

bool has_whole_counts(const NativeHistogram& histogram) {
  return is_whole(histogram.count) && is_whole(histogram.zero_count) &&
         std::ranges::all_of(histogram.positive, is_whole, &StoredBucket::count) &&
         std::ranges::all_of(histogram.negative, is_whole, &StoredBucket::count);
}

// Calls `visit` with the earlier count at the index of each bucket, and with its own.
template <class Buckets, class F>
void pair_with_earlier(const StoredBuckets& earlier, Buckets& buckets, const F& visit) {
  auto old = earlier.begin();
  for (auto& bucket : buckets) {
    while (old != earlier.end() && old->index < bucket.index) ++old;
    visit(old != earlier.end() && old->index == bucket.index ? old->count : 0, bucket.count);
  }
}

class HistogramWriter {
 public:
  explicit HistogramWriter(ChunkWriter& out) : out_(out) {}

  void write(const NativeHistogram& before, const NativeHistogram& now) {
    if (!flag(before.is_gauge != now.is_gauge || !has_same_values(before, now))) return;
    if (flag(before.schema != now.schema || before.is_gauge != now.is_gauge ||
             before.zero_threshold != now.zero_threshold || before.custom_bounds != now.custom_bounds)) {
      write_layout(now);
    }
    is_whole_ = flag(has_whole_counts(before) && has_whole_counts(now));
    write_double(before.sum, now.sum);
    write_count(before.count, now.count);
    order_ = 0;
    write_count(before.zero_count, now.zero_count);
    write_buckets(before.positive, now.positive);
    write_buckets(before.negative, now.negative);
  }

 private:
  bool flag(bool value) {
    out_.put(value ? 1 : 0, 1);
    return value;
  }
  void write_number(std::int64_t number) {
    std::uint8_t order = 0;
    out_.put_number(number, order);
  }
  void write_double(double before, double now) {
    if (flag(bits_of(before) != bits_of(now))) out_.put_difference(bits_of(before) ^ bits_of(now));
  }
  void write_count(double before, double now) {
    is_whole_ ? out_.put_number(static_cast<std::int64_t>(now - before), order_) : write_double(before, now);
  }
  void write_layout(const NativeHistogram& histogram) {
    write_number(histogram.schema);
    flag(histogram.is_gauge);
    write_double(0, histogram.zero_threshold);
    write_number(std::ssize(histogram.custom_bounds));
    double previous = 0;
    for (const double bound : histogram.custom_bounds) write_double(std::exchange(previous, bound), bound);
  }
  void write_buckets(const StoredBuckets& before, const StoredBuckets& now) {
    if (flag(!std::ranges::equal(before, now, {}, &StoredBucket::index, &StoredBucket::index))) {
      write_number(std::ssize(now));
      std::int64_t next = 0;
      for (const StoredBucket& bucket : now) write_number(bucket.index - std::exchange(next, bucket.index + 1));
    }
    pair_with_earlier(before, now, [this](double old, double count) { write_count(old, count); });
  }

  ChunkWriter& out_;
  bool is_whole_ = false;
  std::uint8_t order_ = 0;
};

class HistogramReader {
 public:
  explicit HistogramReader(BitReader& in) : in_(in) {}

  /// Reads what follows the first flag. Returns false unless it is a valid histogram.
  bool read(const NativeHistogram& before, NativeHistogram& now) {
    if (flag()) {
      read_layout(now);
    } else {
      now = emptied(before);
    }
    is_whole_ = flag();
    now.sum = read_double(before.sum);
    now.count = read_count(before.count);
    order_ = 0;
    now.zero_count = read_count(before.zero_count);
    read_buckets(before.positive, now.positive);
    read_buckets(before.negative, now.negative);
    return !in_.failed() && now.schema <= kMaxSchema && histogram_problem(now).empty();
  }

 private:
  bool flag() { return in_.take(1) != 0; }
  std::int64_t read_number() {
    std::uint8_t order = 0;
    return in_.number(order);
  }
  std::size_t read_size() {
    const auto size = static_cast<std::size_t>(read_number());
    return size <= kMaxHistogramBuckets ? size : in_.refuse();
  }
  double read_double(double before) {
    return flag() ? std::bit_cast<double>(bits_of(before) ^ in_.difference()) : before;
  }
  double read_count(double before) {
    return is_whole_ ? before + static_cast<double>(in_.number(order_)) : read_double(before);
  }
  void read_layout(NativeHistogram& histogram) {
    histogram.schema = static_cast<int>(read_number());
    histogram.is_gauge = flag();
    histogram.zero_threshold = read_double(0);
    histogram.custom_bounds.resize(read_size());
    double previous = 0;
    for (double& bound : histogram.custom_bounds) bound = previous = read_double(previous);
  }
  void read_buckets(const StoredBuckets& before, StoredBuckets& now) {
    if (flag()) {
      now.resize(read_size());
      std::int64_t next = 0;
      for (StoredBucket& bucket : now) {
        bucket.index = static_cast<std::int32_t>(next + read_number());
        next = std::int64_t{bucket.index} + 1;
      }
    } else {
      now = before;
    }
    pair_with_earlier(before, now, [this](double old, double& count) { count = read_count(old); });
  }

  BitReader& in_;
  bool is_whole_ = false;
  std::uint8_t order_ = 0;
};

}  // namespace

void put_histogram(ChunkWriter& writer, const NativeHistogram& previous, const NativeHistogram& histogram) {
  HistogramWriter(writer).write(previous, histogram);
}

std::string pack_histogram(const NativeHistogram& histogram) {
  ChunkWriter writer;
  writer.begin_sample(0, true);
  put_histogram(writer, {}, histogram);
  std::string packed;
  writer.copy_to(packed);
  return packed;
}

std::optional<NativeHistogram> unpack_histogram(std::string_view packed) {
  ByteReader bytes(packed);
  const std::optional<Chunk> chunk = take_chunk(bytes);
  if (!chunk) return std::nullopt;
  BitReader reader(chunk->bits);
  reader.skip(1);
  NativeHistogram histogram;
  if (reader.take(1) != 0 && !HistogramReader(reader).read({}, histogram)) return std::nullopt;
  return histogram;
}

bool decode_histogram_chunks(std::string_view chunks, TimeRange range, std::vector<HistogramSample>& out,
                             std::size_t& bytes, std::size_t max_bytes) {
  for (ByteReader rest(chunks); !rest.empty() && bytes <= max_bytes;) {
    const std::optional<Chunk> chunk = take_chunk(rest);
    if (!chunk) return false;
    if (!chunk->has_histograms || chunk->range.to < range.from || chunk->range.from > range.to) continue;
    BitReader reader(chunk->bits);
    HistogramSample sample{chunk->range.from, std::make_shared<const NativeHistogram>()};
    std::int64_t interval = 0;
    std::uint8_t time_order = 0;
    for (std::uint32_t i = 0; i < chunk->count; ++i) {
      if (reader.take(1) != 0) interval = wrapping_add(interval, reader.number(time_order));
      sample.time = wrapping_add(sample.time, interval);
      if (sample.time > range.to) break;
      if (reader.take(1) != 0) {
        auto next = std::make_shared<NativeHistogram>();
        if (!HistogramReader(reader).read(*sample.histogram, *next)) return false;
        sample.histogram = std::move(next);
      }
      if (sample.time < range.from) continue;
      const bool is_shared = !out.empty() && out.back().histogram == sample.histogram;
      bytes += kDecodedHistogramBytes + (is_shared ? 0 : sample.histogram->memory_bytes());
      out.push_back(sample);
    }
    if (reader.failed()) return false;
  }
  return true;
}

}  // namespace skerry::platform::collector::tsdb
