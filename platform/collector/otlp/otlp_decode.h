// SPDX-License-Identifier: Apache-2.0
//
// Pure functions that decode OTLP requests and encode responses, in protobuf (gRPC and HTTP) and OTLP JSON
// (https://opentelemetry.io/docs/specs/otlp/#json-protobuf-encoding). OTLP JSON is protobuf JSON, except that trace and
// span IDs are hexadecimal and enums are numbers.
#pragma once

#include <opentelemetry/proto/collector/trace/v1/trace_service.pb.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "platform/collector/traces/store/trace_store.h"
#include "skerry/base/result.h"

namespace opentelemetry::proto::collector::logs::v1 {
class ExportLogsServiceRequest;
}
namespace opentelemetry::proto::collector::metrics::v1 {
class ExportMetricsServiceRequest;
}

namespace skerry::platform::collector {

using OtlpLogsRequest = opentelemetry::proto::collector::logs::v1::ExportLogsServiceRequest;
using OtlpMetricsRequest = opentelemetry::proto::collector::metrics::v1::ExportMetricsServiceRequest;

/// The default of telemetry.max_export_size, the size of an export request after decompression.
inline constexpr std::size_t kDefaultExportBytes = 16 * 1024 * 1024;
/// Ends each refusal at that limit, or at one that is derived from it.
inline constexpr std::string_view kExportSizeAdvice = "send smaller batches, or raise telemetry.max_export_size";

enum class OtlpEncoding : std::uint8_t { kProtobuf, kJson };

/// Returns INVALID_ARGUMENT for a malformed request, and RESOURCE_EXHAUSTED for one that needs too much memory. Skips
/// unknown fields, and replaces invalid UTF-8 with U+FFFD. In JSON, an ID that is not hex of the right length decodes
/// as empty, so the store rejects only that span. A malformed span, log record or data point is left out and counted in
/// `skipped`; if that is null, it fails the request.
Result<OtlpTraceRequest> decode_trace_request(std::string_view body, OtlpEncoding encoding,
                                              AppendOutcome* skipped = nullptr,
                                              std::size_t max_bytes = kDefaultExportBytes);
Result<OtlpMetricsRequest> decode_metrics_request(std::string_view body, OtlpEncoding encoding,
                                                  AppendOutcome* skipped = nullptr,
                                                  std::size_t max_bytes = kDefaultExportBytes);
Result<OtlpLogsRequest> decode_logs_request(std::string_view body, OtlpEncoding encoding,
                                            AppendOutcome* skipped = nullptr,
                                            std::size_t max_bytes = kDefaultExportBytes);

/// Builds the response of any signal: empty if everything was stored, otherwise with `partial_success`.
/// `rejected_key` is the JSON name of the count, such as "rejectedSpans".
std::string encode_export_response(const AppendOutcome& outcome, OtlpEncoding encoding, std::string_view rejected_key);

/// The body of an HTTP error response: google.rpc.Status with the code and message, in the request's encoding.
std::string encode_otlp_error(const Error& error, OtlpEncoding encoding);

}  // namespace skerry::platform::collector
