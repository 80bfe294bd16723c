// SPDX-License-Identifier: Apache-2.0
//
// StoredSpan is an OTLP span message together with its origin. The trace store writes it and queries return it.
#pragma once

#include <opentelemetry/proto/resource/v1/resource.pb.h>
#include <opentelemetry/proto/trace/v1/trace.pb.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/telemetry/trace_id.h"

namespace skerry::platform::collector {

using OtlpSpan = opentelemetry::proto::trace::v1::Span;
using OtlpResource = opentelemetry::proto::resource::v1::Resource;
using OtlpScope = opentelemetry::proto::common::v1::InstrumentationScope;
using OtlpValue = opentelemetry::proto::common::v1::AnyValue;
using OtlpAttribute = opentelemetry::proto::common::v1::KeyValue;
using OtlpAttributes = google::protobuf::RepeatedPtrField<OtlpAttribute>;

/// Data shared by many spans: the process and instrumentation that produced them.
struct SpanOrigin {
  std::string service;
  OtlpResource resource;
  OtlpScope scope;
};

struct StoredSpan {
  std::shared_ptr<const SpanOrigin> origin;
  OtlpSpan span;
};

struct StoredTrace {
  telemetry::TraceId id;
  /// Sorted by start time.
  std::vector<StoredSpan> spans;
  /// Spans are missing because the trace or the whole response reached its limit.
  bool truncated = false;
};

/// OpenTelemetry's default name for a resource without service.name.
inline constexpr std::string_view kUnknownService = "unknown_service";
inline constexpr std::size_t kMaxServiceBytes = 255;
inline constexpr std::size_t kMaxOperationBytes = 1024;

/// The resource's service.name, truncated to kMaxServiceBytes.
std::string service_of(const OtlpResource& resource);

/// The name of the resource's release: skerry.release, which a service sets if it registers under another name, or else
/// service.version. Truncated to kMaxServiceBytes. Empty if it has neither.
std::string version_of(const OtlpResource& resource);

/// Returns the value of the first attribute with this key, or null.
const OtlpValue* find_attribute(const OtlpAttributes& attributes, std::string_view key);

bool has_failed(const OtlpSpan& span);

/// Whether the span belongs to the sample of traces. Skerry's library also exports the failed spans of unsampled
/// traces, which would bias any ratio. Other SDKs often leave the sampled flag unset, so their spans always count as
/// sampled.
bool is_sampled(const OtlpResource& resource, const OtlpSpan& span);

/// The value as text, as tags are compared and shown: numbers in decimal, lists and maps as JSON.
std::string value_text(const OtlpValue& value);

}  // namespace skerry::platform::collector
