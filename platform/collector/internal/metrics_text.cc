// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/internal/metrics_text.h"

#include "platform/collector/metrics/scrape/exposition.h"

namespace skerry::platform::collector {

Result<std::vector<TextSample>> parse_metrics_text(std::string_view text, std::size_t max_samples) {
  const Result<Exposition> parsed = parse_exposition(text, ExpositionFormat::kText, max_samples);
  if (!parsed) return fail(parsed.error());
  std::vector<TextSample> samples;
  for (const ExposedSample& exposed : parsed->samples) {
    TextSample& sample = samples.emplace_back();
    for (const Label& label : exposed.labels) sample.labels.emplace(label.name, label.value);
    sample.value = exposed.value;
  }
  return samples;
}

}  // namespace skerry::platform::collector
