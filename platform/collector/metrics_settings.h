// SPDX-License-Identifier: Apache-2.0
//
// The settings under `telemetry.metrics`: what the series store keeps, and what the collector scrapes.
// docs/operate/observability.md is the reference.
#pragma once

#include <boost/describe/enum.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "platform/collector/client_settings.h"
#include "platform/collector/relabel_settings.h"
#include "platform/settings/setting_types.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

inline constexpr std::chrono::milliseconds kMinScrapeInterval{100};

/// One service's exceptions from the general limits.
struct ServiceMetricsLimits {
  std::optional<ByteSize> quota = {};
  std::optional<std::size_t> max_series = {};

  void declare(Fields& fields);
};

/// A target that is not in the registry.
struct StaticTarget {
  std::string job;
  /// "host:port", or a URL. The default path is /metrics.
  std::string url;
  std::map<std::string, std::string> labels = {};
  std::optional<std::chrono::milliseconds> interval = {};
  Secret bearer_token = {};
  ClientBasicAuth basic_auth = {};
  ClientAuthorization authorization = {};
  ClientTls tls_config = {};
  /// Whether an exposed label wins over the target's.
  bool honor_labels = false;
  std::vector<RelabelRule> relabel_configs = {};
  std::vector<RelabelRule> metric_relabel_configs = {};

  void declare(Fields& fields);
};

struct ScrapeSettings {
  bool enabled = true;
  std::chrono::milliseconds interval = std::chrono::seconds(15);
  /// A scrape never takes longer than its interval.
  std::chrono::milliseconds timeout = std::chrono::seconds(10);
  /// A scrape that exceeds one of these limits fails.
  ByteSize max_body_size{32 * 1024 * 1024};
  std::size_t max_samples = 50'000;
  /// How long `up` is 0 for a service that has lost all its instances.
  std::chrono::milliseconds keep_down_for = std::chrono::hours(1);
  std::vector<StaticTarget> targets = {};
  /// Further targets are not scraped.
  std::size_t max_targets = 5000;
  /// For all targets except the collector, after a target's own.
  std::vector<RelabelRule> metric_relabel_configs = {};
  /// Asks targets for protobuf, which has their native histograms beside the classic ones.
  bool native_histograms = false;

  void declare(Fields& fields);
};

/// Whether a histogram becomes a series for each bucket, one series of native histograms, or both.
enum class HistogramForm : std::uint8_t { kClassic, kNative, kBoth };
BOOST_DESCRIBE_ENUM(HistogramForm, kClassic, kNative, kBoth)

/// How an OTLP sender's metrics become series.
struct OtlpMetricsSettings {
  /// Keys of resource attributes, such as k8s.namespace.name.
  std::vector<std::string> promote_resource_attributes = {};
  /// Adds the label otel_scope_name.
  bool promote_scope_name = false;
  HistogramForm exponential_histograms = HistogramForm::kClassic;

  void declare(Fields& fields);
};

struct MetricsSettings {
  std::chrono::milliseconds retention = std::chrono::days(15);
  /// Disk quota per service. A service that exceeds it loses its own oldest samples.
  ByteSize quota{256 * 1024 * 1024};
  /// When all services together exceed it, the largest one loses its oldest samples first.
  ByteSize total_quota{2ULL * 1024 * 1024 * 1024};
  /// Active series per service, and in total. Samples of further series are dropped.
  std::size_t max_series = 100'000;
  std::size_t max_total_series = 500'000;
  std::map<std::string, ServiceMetricsLimits> services = {};
  ScrapeSettings scrape = {};
  /// The services that have limits of their own. Further ones share the limits of one service.
  std::size_t max_services = 256;
  /// How much of the collector's own samples, compressed, waits in memory while the disk cannot be written.
  ByteSize max_unsaved_size{128 * 1024 * 1024};
  OtlpMetricsSettings otlp = {};
  /// How much older than the newest sample of its series a sample from OTLP or remote write may be.
  std::chrono::milliseconds out_of_order_window{0};
  /// Whether those who may use the query port may also delete series.
  bool allow_deletion = false;

  ByteSize quota_of(const std::string& service) const;
  std::size_t max_series_of(const std::string& service) const;
  /// The series that a service may have even if the others have used up max_total_series.
  std::size_t guaranteed_series() const { return max_total_series / max_services; }
  void declare(Fields& fields);
};

}  // namespace skerry::platform::collector
