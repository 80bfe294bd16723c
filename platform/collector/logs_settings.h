// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.logs`: what the log store keeps, and where else the lines go.
// docs/operate/observability.md is the reference.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>

#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// One service's exception from the general quota.
struct ServiceLogsLimits {
  ByteSize quota = {};

  void declare(Fields& fields);
  Result<> validate() const;
};

/// An Elasticsearch or OpenSearch cluster that receives a copy of every line.
struct ElasticsearchSettings {
  std::string url;
  /// An index or data stream. %Y, %m and %d stand for the line's date in UTC.
  std::string index = "logs-skerry-default";
  /// Basic authentication, or an API key in its encoded form.
  std::string username = {};
  Secret password = {};
  Secret api_key = {};
  /// Empty: the system's certificate authorities.
  FilePath ca = {};

  void declare(Fields& fields);
  Result<> validate() const;
};

/// As in Loki.
inline constexpr std::size_t kDefaultLogQuerySeries = 500;

struct LogsSettings {
  std::chrono::milliseconds retention = std::chrono::days(7);
  /// Disk quota per service. A service that exceeds it loses its own oldest lines.
  ByteSize quota{256 * 1024 * 1024};
  /// When all services together exceed it, the largest one loses its oldest lines first.
  ByteSize total_quota{2ULL * 1024 * 1024 * 1024};
  std::map<std::string, ServiceLogsLimits> services = {};
  std::optional<ElasticsearchSettings> elasticsearch = {};
  /// The lines of further services are rejected, unless `services` names them.
  std::size_t max_services = 1024;
  /// From telemetry.min_free_space.
  ByteSize min_free_space = {};
  /// From telemetry.evict_when_full.
  bool evict_when_full = false;
  /// The series of a LogQL metric query.
  std::size_t max_query_series = kDefaultLogQuerySeries;
  ByteSize max_line_size{256 * 1024};

  void declare(Fields& fields);
};

}  // namespace skerry::platform::collector
