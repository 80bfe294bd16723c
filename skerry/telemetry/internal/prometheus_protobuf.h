// SPDX-License-Identifier: Apache-2.0
//
// Formats metrics in Prometheus's protobuf format, the only one that has native histograms. With
// SKERRY_NATIVE_HISTOGRAMS=true, each histogram whose name ends in _seconds has exponential buckets beside its own.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/telemetry/metrics.h"

namespace skerry::telemetry::internal {

inline constexpr const char* kNativeHistogramsVariable = "SKERRY_NATIVE_HISTOGRAMS";
inline constexpr std::string_view kProtobufMediaType = "application/vnd.google.protobuf";
/// The format has bounds as numbers. `le-digits` tells a collector how the text formats write them, so that the series
/// keep their names.
inline constexpr std::string_view kProtobufContentType =
    "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited; le-digits=16";

/// Returns nullopt unless the variable was true when `metrics` was made.
std::optional<std::string> prometheus_protobuf(const Metrics& metrics);

}  // namespace skerry::telemetry::internal
