// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the exposition formats. The text of each series must parse to the same labels again, as stale markers need.
#include <cstdint>
#include <string_view>

#include "platform/collector/metrics/scrape/exposition.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::collector;
  for (const ExpositionFormat format :
       {ExpositionFormat::kText, ExpositionFormat::kOpenMetrics, ExpositionFormat::kProtobuf}) {
    const auto exposition = parse_exposition({reinterpret_cast<const char*>(data), size}, format, 1000);
    if (!exposition) continue;
    for (const ExposedSample& sample : exposition->samples) {
      SKERRY_CHECK(parse_series_text(sample.series_text).value() == sample.labels, "a series parses again");
      SKERRY_CHECK(!is_stale_marker(sample.value), "only the scraper writes stale markers");
    }
  }
  return 0;
}
