// SPDX-License-Identifier: Apache-2.0
//
// TelemetrySettings is the `telemetry` section of the project file. The initial values are the defaults.
#pragma once

#include <boost/json/fwd.hpp>

#include <cstddef>
#include <filesystem>
#include <optional>

#include "platform/collector/alert_settings.h"
#include "platform/collector/logs_settings.h"
#include "platform/collector/metrics_settings.h"
#include "platform/collector/profiles_settings.h"
#include "platform/collector/query_settings.h"
#include "platform/collector/trace_settings.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

struct TelemetrySettings {
  MetricsSettings metrics = {};
  QuerySettings queries = {};
  LogsSettings logs = {};
  TraceSettings traces = {};
  ProfilesSettings profiles = {};
  AnalysisSettings analysis = {};
  AlertSettings alerts = {};
  /// While the disk has less free space, no store grows.
  ByteSize min_free_space{512 * 1024 * 1024};
  /// Whether old metrics and logs make way for new ones that would be refused, as traces always do.
  bool evict_when_full = false;
  /// The OTLP exports that are decoded and stored at once. Further ones are told to retry.
  std::optional<std::size_t> max_concurrent_exports = {};
  /// The size of an OTLP export after decompression.
  std::optional<ByteSize> max_export_size = {};

  void declare(Fields& fields);
};

/// Reads the section, in which every scalar is a string, and expands its references. Files are relative to `folder`.
/// INVALID_ARGUMENT names the field; an unknown key is an error.
Result<TelemetrySettings> read_telemetry_settings(const boost::json::value& section,
                                                  const std::filesystem::path& folder);

}  // namespace skerry::platform::collector
