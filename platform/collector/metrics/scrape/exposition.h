// SPDX-License-Identifier: Apache-2.0
//
// Parses what a /metrics endpoint serves: the Prometheus text format 0.0.4, OpenMetrics 1.0, or protobuf. The text
// formats may have the quoted names of Prometheus 3.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

enum class ExpositionFormat : std::uint8_t {
  kText,
  kOpenMetrics,
  /// The labels `le` and `quantile` are written as Go's client writes them in the text format.
  kProtobuf,
  /// They are written as Skerry's library writes them.
  kProtobufOfSkerry,
};

struct ExposedSample {
  /// The name and labels as written. Points into the parsed text, or into Exposition::series_texts.
  std::string_view series_text;
  Labels labels;
  double value = 0;
  std::optional<Timestamp> time = {};
  /// Its time is 0 if it has none.
  std::optional<Exemplar> exemplar = {};
  /// If not null, it takes the place of the value.
  HistogramPtr histogram = nullptr;
};

struct Exposition {
  std::vector<ExposedSample> samples;
  /// A counter has the name of its series, with _total, in both formats.
  std::vector<MetricMetadata> metadata;
  /// The samples that `rewrite` has dropped.
  std::size_t dropped = 0;
  /// Only for protobuf.
  std::list<std::string> series_texts = {};
};

/// INVALID_ARGUMENT names the line. Fails with RESOURCE_EXHAUSTED beyond `max_samples`. `rewrite` may change
/// the labels of each sample, or return false to drop it, so that it does not count.
Result<Exposition> parse_exposition(std::string_view text, ExpositionFormat format, std::size_t max_samples,
                                    const std::function<bool(Labels&)>& rewrite = {});

Error too_many_samples(std::size_t max_samples);

/// Parses an ExposedSample::series_text again.
Result<Labels> parse_series_text(std::string_view text);

}  // namespace skerry::platform::collector
