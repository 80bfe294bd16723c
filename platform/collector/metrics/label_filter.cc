// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/label_filter.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "platform/collector/storage/bloom_filter.h"

namespace skerry::platform::collector::tsdb {

LabelFilter::LabelFilter(const LabelIndex& index) {
  std::vector<std::uint64_t> hashes;
  index.for_each_label([&](const std::string& name, const std::string& value, std::span<const SeriesId>) {
    hashes.push_back(label_hash(name, value));
  });
  bits_ = make_bloom_filter(hashes, 2);
}

bool LabelFilter::may_match(std::span<const Matcher> matchers) const {
  return std::ranges::all_of(matchers, [this](const Matcher& matcher) {
    // An empty value selects the series that lack the label.
    if (matcher.type() != Matcher::Type::kEqual || matcher.value().empty()) return true;
    return bloom_filter_admits(bits_, label_hash(matcher.name(), matcher.value()));
  });
}

}  // namespace skerry::platform::collector::tsdb
