// SPDX-License-Identifier: Apache-2.0
//
// Prometheus remote write 1.0 and 2.0 (https://prometheus.io/docs/specs/prw/remote_write_spec_2_0/): a request in
// protobuf, compressed in snappy's block format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "platform/collector/metrics/series_store.h"

namespace skerry::platform::collector {

inline constexpr std::size_t kMaxRemoteWriteBytes = 32 * 1024 * 1024;
/// Labels, samples, exemplars and metadata of one request together. They are much larger in memory than on the wire.
inline constexpr std::size_t kMaxRemoteWriteItems = 2'000'000;
/// The histograms of one request, and the texts that its references to symbols stand for.
inline constexpr std::size_t kMaxRemoteWriteExpandedBytes = 128 * 1024 * 1024;

enum class RemoteWriteVersion : std::uint8_t { k1, k2 };

/// What a request has stored, including what an earlier attempt had stored.
struct RemoteWriteCounts {
  std::size_t samples = 0;
  std::size_t histograms = 0;
  std::size_t exemplars = 0;
};

/// Stores what it can. Fails with INVALID_ARGUMENT if the body is malformed or oversized or a sample was rejected,
/// which the sender must not retry, and with UNAVAILABLE if the sender should retry. Adds to `written` even if it
/// fails.
Result<> store_remote_write(SeriesStore& store, std::string_view compressed,
                            RemoteWriteVersion version = RemoteWriteVersion::k1, RemoteWriteCounts* written = nullptr);

}  // namespace skerry::platform::collector
