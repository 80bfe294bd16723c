// SPDX-License-Identifier: Apache-2.0
//
// Prometheus remote write 1.0 (https://prometheus.io/docs/specs/prw/remote_write_spec/): a WriteRequest in protobuf,
// compressed in snappy's block format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/metrics/series_store.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxRemoteWriteBytes = 32 * 1024 * 1024;
/// Labels, samples, exemplars and metadata of one request together. They are much larger in memory than on the wire.
inline constexpr std::size_t kMaxRemoteWriteItems = 2'000'000;

struct RemoteWrite {
  struct Part {
    std::vector<LabelledSample> samples;
    std::vector<LabelledExemplar> exemplars;
    std::vector<MetricMetadata> metadata;
  };
  /// What the samples and exemplars point to.
  std::deque<Labels> series;
  /// By owner: the label `job`, unless the label `service` names a service with limits of its own.
  std::map<std::string, Part, std::less<>> parts;
  std::size_t native_histograms = 0;
};

/// Fails with INVALID_ARGUMENT for a malformed or oversized body.
Result<RemoteWrite> decode_remote_write(std::string_view compressed, const MetricsSettings& settings);

/// Stores what it can. Fails with INVALID_ARGUMENT if a sample was rejected, which the sender must not retry, and with
/// UNAVAILABLE if the sender should retry.
Result<> store_remote_write(SeriesStore& store, std::string_view compressed);

}  // namespace skerry::platform::collector
