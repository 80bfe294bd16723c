// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/label_filter.h"

#include <algorithm>

namespace skerry::platform::collector::tsdb {
namespace {

constexpr std::size_t kLabelsPerWord = 4;

// A label sets four bits of one word. The hash's lower half chooses the word.
std::uint64_t filter_bits(std::uint64_t hash) {
  std::uint64_t bits = 0;
  for (const int shift : {40, 46, 52, 58}) bits |= std::uint64_t{1} << (hash >> shift & 63);
  return bits;
}

}  // namespace

LabelFilter::LabelFilter(const LabelIndex& index) : words_(index.mark().terms / kLabelsPerWord + 1) {
  index.for_each_label([this](const std::string& name, const std::string& value, std::span<const SeriesId>) {
    const std::uint64_t hash = label_hash(name, value);
    words_[static_cast<std::uint32_t>(hash) % words_.size()] |= filter_bits(hash);
  });
}

bool LabelFilter::may_match(std::span<const Matcher> matchers) const {
  return std::ranges::all_of(matchers, [this](const Matcher& matcher) {
    // An empty value selects the series that lack the label.
    if (matcher.type() != Matcher::Type::kEqual || matcher.value().empty()) return true;
    const std::uint64_t hash = label_hash(matcher.name(), matcher.value());
    return (words_[static_cast<std::uint32_t>(hash) % words_.size()] & filter_bits(hash)) == filter_bits(hash);
  });
}

}  // namespace skerry::platform::collector::tsdb
