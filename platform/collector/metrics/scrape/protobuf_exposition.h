// SPDX-License-Identifier: Apache-2.0
//
// Parses a scrape in Prometheus's protobuf format, the only one that has native histograms. A histogram with both
// kinds of buckets gives its classic series and a native one.
#pragma once

#include <cstddef>
#include <functional>
#include <string_view>

#include "platform/collector/metrics/scrape/exposition.h"

namespace skerry::platform::collector {

/// The labels and histograms of all samples together. A few bytes of a bucket become a series with all its labels.
inline constexpr std::size_t kMaxExpandedScrapeBytes = 128 * 1024 * 1024;

/// Like parse_exposition(). `format` decides how `le` and `quantile` are written.
Result<Exposition> parse_protobuf_exposition(std::string_view body, ExpositionFormat format, std::size_t max_samples,
                                             const std::function<bool(Labels&)>& rewrite);

}  // namespace skerry::platform::collector
