// SPDX-License-Identifier: Apache-2.0
//
// Reads what /metrics serves, for the modules that look at an instance without the collector.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::collector {

struct TextSample {
  /// The metric's name is under __name__.
  std::map<std::string, std::string, std::less<>> labels;
  double value = 0;

  /// Empty if there is none.
  std::string_view label(std::string_view name) const {
    const auto found = labels.find(name);
    return found == labels.end() ? std::string_view() : found->second;
  }
  std::string_view metric() const { return label("__name__"); }
};

/// INVALID_ARGUMENT unless the text is in Prometheus's format, and RESOURCE_EXHAUSTED beyond `max_samples`.
Result<std::vector<TextSample>> parse_metrics_text(std::string_view text, std::size_t max_samples);

}  // namespace skerry::platform::collector
