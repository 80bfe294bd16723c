// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/protobuf_fields.h"

#include <cmath>
#include <utility>

namespace skerry::platform::collector {

void SpannedBuckets::add_span(ProtobufFields& fields, const ProtobufField& field) {
  is_too_large_ = is_too_large_ || spans_.size() == kMaxReceivedBuckets;
  if (is_too_large_) return;
  Span& span = spans_.emplace_back();
  fields.for_each(field.bytes, [&](const ProtobufField& part) {
    if (part.number == 1) span.offset = static_cast<std::int32_t>(tsdb::unzigzag(part.integer));
    if (part.number == 2) span.length = static_cast<std::uint32_t>(part.integer);
  });
}

void SpannedBuckets::add_count(double count) {
  is_too_large_ = is_too_large_ || counts_.size() == kMaxReceivedBuckets;
  if (!is_too_large_) counts_.push_back(count);
}

void SpannedBuckets::add_deltas(ProtobufFields& fields, const ProtobufField& field) {
  fields.for_each_element(field, ProtobufFields::Element::kVarint, [this](std::uint64_t delta) {
    whole_count_ = tsdb::wrapping_add(whole_count_, tsdb::unzigzag(delta));
    add_count(static_cast<double>(whole_count_));
  });
}

void SpannedBuckets::add_counts(ProtobufFields& fields, const ProtobufField& field) {
  fields.for_each_element(field, ProtobufFields::Element::kDouble,
                          [this](std::uint64_t bits) { add_count(std::bit_cast<double>(bits)); });
}

bool SpannedBuckets::copy_to(NativeHistogram::Buckets& buckets) const {
  std::span<const double> rest = counts_;
  std::int64_t index = 0;
  for (const auto [offset, length] : spans_) {
    index += offset;
    if (length > rest.size() || !std::in_range<std::int32_t>(index) || !std::in_range<std::int32_t>(index + length)) {
      return false;
    }
    for (const double count : rest.first(length)) {
      if (count != 0) buckets.push_back({static_cast<std::int32_t>(index), count});
      ++index;
    }
    rest = rest.subspan(length);
  }
  return rest.empty() && !is_too_large_;
}

std::string_view complete_histogram(NativeHistogram& histogram, const SpannedBuckets& positive,
                                    const SpannedBuckets& negative, bool is_whole) {
  if (!positive.copy_to(histogram.positive) || !negative.copy_to(histogram.negative)) {
    return "its spans do not match its buckets";
  }
  if (const std::string_view problem = histogram_problem(histogram); !problem.empty()) return problem;
  double total = histogram.zero_count;
  for (const NativeHistogram::Bucket& bucket : histogram.positive) total += bucket.count;
  for (const NativeHistogram::Bucket& bucket : histogram.negative) total += bucket.count;
  // An observation of NaN is in no bucket. Beyond 2^53, the total is rounded.
  const bool adds_up = total == histogram.count || (std::isnan(histogram.sum) && total < histogram.count);
  if (is_whole && !adds_up && total < 0x1p53) return "its buckets do not add up to its count";
  shrink(histogram);
  histogram.positive.shrink_to_fit();
  histogram.negative.shrink_to_fit();
  return "";
}

}  // namespace skerry::platform::collector
