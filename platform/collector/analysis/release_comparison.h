// SPDX-License-Identifier: Apache-2.0
//
// Compares the spans of two releases, operation by operation. A difference is a finding only if it is both significant
// and large: with thousands of spans, a test alone would report shifts that nobody notices.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/analysis_reports.h"
#include "platform/collector/traces/store/stored_span.h"
#include "platform/collector/traces/store/trace_query.h"

namespace skerry::platform::collector {

/// Durations are compared only if both releases have this many successful spans of the operation.
inline constexpr std::size_t kMinSpansForRankTest = 50;

/// All versions of a service, or one.
struct ReleaseName {
  std::string service;
  std::optional<std::string> version = {};

  /// Reads SERVICE or SERVICE@VERSION.
  static ReleaseName parse(std::string_view text);
  std::string to_string() const { return version ? service + "@" + *version : service; }
};

struct OperationSpans {
  std::uint64_t errors = 0;
  /// Of the successful spans, because a release that fails fast is not faster. Sorted.
  std::vector<double> durations_ms;
  std::vector<double> self_times_ms;
};

struct ReleaseSpans {
  ReleaseName name;
  std::map<Operation, OperationSpans> operations = {};
};

/// Gathers the release's sampled spans from the traces.
ReleaseSpans spans_of_release(ReleaseName name, const std::vector<StoredTrace>& traces);

ReleaseComparison compare_releases(const ReleaseSpans& baseline, const ReleaseSpans& candidate);

}  // namespace skerry::platform::collector
