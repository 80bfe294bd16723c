// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/otlp/otlp_decode.h"

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>
#include <opentelemetry/proto/collector/logs/v1/logs_service.pb.h>
#include <opentelemetry/proto/collector/metrics/v1/metrics_service.pb.h>

#include <memory>
#include <utility>

#include "platform/collector/otlp/otlp_records.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/json_writer.h"
#include "skerry/base/utf8.h"
#include "skerry/grpc/internal/protobuf_versions.h"

namespace skerry::platform::collector {
namespace {

// protobuf's JSON parser decoded the hex digits as base64. Hex digits are valid base64 and ID lengths are multiples of
// four, so re-encoding the bytes recovers the original text.
void repair_id(std::string* id) {
  if (id->empty()) return;
  *id = hex_decode(base64_encode(*id, false)).value_or(std::string());
}

void repair_ids(OtlpTraceRequest& request) {
  for (auto& resource_spans : *request.mutable_resource_spans()) {
    for (auto& scope_spans : *resource_spans.mutable_scope_spans()) {
      for (OtlpSpan& span : *scope_spans.mutable_spans()) {
        repair_id(span.mutable_trace_id());
        repair_id(span.mutable_span_id());
        repair_id(span.mutable_parent_span_id());
        for (OtlpSpan::Link& link : *span.mutable_links()) {
          repair_id(link.mutable_trace_id());
          repair_id(link.mutable_span_id());
        }
      }
    }
  }
}

void repair_ids(OtlpLogsRequest& request) {
  for (auto& resource_logs : *request.mutable_resource_logs()) {
    for (auto& scope_logs : *resource_logs.mutable_scope_logs()) {
      for (auto& record : *scope_logs.mutable_log_records()) {
        repair_id(record.mutable_trace_id());
        repair_id(record.mutable_span_id());
      }
    }
  }
}

template <class Data>
void repair_exemplar_ids(Data* data) {
  for (auto& point : *data->mutable_data_points()) {
    for (auto& exemplar : *point.mutable_exemplars()) {
      repair_id(exemplar.mutable_trace_id());
      repair_id(exemplar.mutable_span_id());
    }
  }
}

void repair_ids(OtlpMetricsRequest& request) {
  for (auto& resource_metrics : *request.mutable_resource_metrics()) {
    for (auto& scope_metrics : *resource_metrics.mutable_scope_metrics()) {
      for (auto& metric : *scope_metrics.mutable_metrics()) {
        if (metric.has_gauge()) repair_exemplar_ids(metric.mutable_gauge());
        if (metric.has_sum()) repair_exemplar_ids(metric.mutable_sum());
        if (metric.has_histogram()) repair_exemplar_ids(metric.mutable_histogram());
        if (metric.has_exponential_histogram()) repair_exemplar_ids(metric.mutable_exponential_histogram());
      }
    }
  }
}

Result<std::string> json_to_protobuf(std::string_view json, const google::protobuf::Descriptor& type) {
  constexpr std::size_t kMaxProblemBytes = 300;
  static const std::unique_ptr<google::protobuf::util::TypeResolver> kResolver(
      google::protobuf::util::NewTypeResolverForDescriptorPool("", google::protobuf::DescriptorPool::generated_pool()));
  google::protobuf::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  std::string bytes;
  const auto status = google::protobuf::util::JsonToBinaryString(kResolver.get(), "/" + std::string(type.full_name()),
                                                                 grpc::internal::protobuf_text(json), &bytes, options);
  if (status.ok()) return bytes;
  std::string problem;
  append_valid_utf8(problem,
                    std::string_view(status.message().data(), status.message().size()).substr(0, kMaxProblemBytes));
  return fail(Error::invalid_argument("not a valid JSON {}: {}", type.name(), problem));
}

Result<std::string> json_export_to_protobuf(std::string_view json, const google::protobuf::Descriptor& type,
                                            AppendOutcome& skipped) {
  Result<std::string> bytes = json_to_protobuf(json, type);
  if (bytes) return bytes;
  const RepairedExport repaired =
      repair_json_export(json, type, [&skipped](std::string_view record, const google::protobuf::Descriptor& of) {
        const Result<std::string> converted = json_to_protobuf(record, of);
        if (!converted && skipped.message.empty()) skipped.message = "a record is " + converted.error().message();
        return converted.has_value();
      });
  skipped.rejected += repaired.dropped_records;
  bytes = json_to_protobuf(repaired.bytes, type);
  if (bytes) return bytes;
  return fail(Error::invalid_argument("the request body is {}", bytes.error().message()));
}

Result<> parse_export(std::string_view bytes, google::protobuf::Message& request, AppendOutcome& skipped,
                      std::size_t max_bytes) {
  // An empty span has two bytes in a request, and a hundred times as many once it is decoded.
  const std::size_t max_decoded_bytes = max_bytes * 25 / 2;
  // Up to this size, no request can reach max_decoded_bytes.
  const std::size_t harmless_bytes = max_bytes / 16;
  if (bytes.size() <= harmless_bytes && request.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return {};
  const google::protobuf::Descriptor& type = *request.GetDescriptor();
  Result<RepairedExport> repaired = repair_protobuf_export(bytes, type, max_decoded_bytes);
  if (!repaired) return fail(std::move(repaired));
  skipped.rejected += repaired->dropped_records;
  if (repaired->dropped_records > 0 && skipped.message.empty()) {
    skipped.message = "a record is not valid protobuf, or is nested too deeply";
  }
  if (request.ParseFromString(repaired->bytes)) return {};
  return fail(Error::invalid_argument("the request body is not a valid protobuf {}", type.name()));
}

template <class Request>
Result<Request> decode_export_request(std::string_view body, OtlpEncoding encoding, AppendOutcome* skipped,
                                      std::size_t max_bytes) {
  // Keep protobuf from logging malformed client input to stderr.
  const grpc::internal::ProtobufLogSilencer silencer;
  if (body.size() > max_bytes) {
    return fail(Error::invalid_argument("the request exceeds {} bytes; {}", max_bytes, kExportSizeAdvice));
  }
  AppendOutcome malformed;
  Result<std::string> converted;
  if (encoding == OtlpEncoding::kJson) {
    converted = json_export_to_protobuf(without_bom(body), *Request::descriptor(), malformed);
    if (!converted) return fail(std::move(converted));
    body = *converted;
  }
  Request request;
  if (Result<> parsed = parse_export(body, request, malformed, max_bytes); !parsed) return fail(std::move(parsed));
  if (skipped == nullptr && malformed.rejected > 0) return fail(Error(Code::kInvalidArgument, malformed.message));
  if (skipped != nullptr) *skipped = std::move(malformed);
  if (encoding == OtlpEncoding::kJson) repair_ids(request);
  return request;
}

// The responses of all signals have the same wire format.
std::string protobuf_export_response(const AppendOutcome& outcome) {
  opentelemetry::proto::collector::trace::v1::ExportTraceServiceResponse response;
  if (outcome.rejected > 0) {
    response.mutable_partial_success()->set_rejected_spans(static_cast<std::int64_t>(outcome.rejected));
    response.mutable_partial_success()->set_error_message(outcome.message);
  }
  return response.SerializeAsString();
}

}  // namespace

Result<OtlpTraceRequest> decode_trace_request(std::string_view body, OtlpEncoding encoding, AppendOutcome* skipped,
                                              std::size_t max_bytes) {
  Result<OtlpTraceRequest> request = decode_export_request<OtlpTraceRequest>(body, encoding, skipped, max_bytes);
  if (!request) return request;
  // The trace store keeps a copy of the resource for each of its scopes.
  std::size_t repeated_bytes = 0;
  for (const auto& spans : request->resource_spans()) {
    repeated_bytes += spans.resource().ByteSizeLong() * static_cast<std::size_t>(spans.scope_spans_size());
  }
  if (repeated_bytes <= 2 * max_bytes) return request;
  return fail(Error::resource_exhausted("the resources exceed {} bytes, counted once for each of their scopes; {}",
                                        2 * max_bytes, kExportSizeAdvice));
}

Result<OtlpMetricsRequest> decode_metrics_request(std::string_view body, OtlpEncoding encoding, AppendOutcome* skipped,
                                                  std::size_t max_bytes) {
  return decode_export_request<OtlpMetricsRequest>(body, encoding, skipped, max_bytes);
}

Result<OtlpLogsRequest> decode_logs_request(std::string_view body, OtlpEncoding encoding, AppendOutcome* skipped,
                                            std::size_t max_bytes) {
  return decode_export_request<OtlpLogsRequest>(body, encoding, skipped, max_bytes);
}

std::string encode_export_response(const AppendOutcome& outcome, OtlpEncoding encoding, std::string_view rejected_key) {
  if (encoding == OtlpEncoding::kProtobuf) return protobuf_export_response(outcome);
  JsonWriter json;
  json.begin_object();
  if (outcome.rejected > 0) {
    // A 64-bit number is a string in protobuf's JSON.
    json.key("partialSuccess").begin_object();
    json.key(rejected_key).value(std::string_view(std::to_string(outcome.rejected)));
    json.key("errorMessage").value(outcome.message).end_object();
  }
  json.end_object();
  return std::move(json).text();
}

std::string encode_otlp_error(const Error& error, OtlpEncoding encoding) {
  const auto code = static_cast<std::uint32_t>(error.code());
  if (encoding == OtlpEncoding::kJson) {
    JsonWriter json;
    json.begin_object().key("code").value(code).key("message").value(error.message()).end_object();
    return std::move(json).text();
  }
  // google.rpc.Status: int32 code = 1; string message = 2.
  std::string body;
  {
    google::protobuf::io::StringOutputStream stream(&body);
    google::protobuf::io::CodedOutputStream coded(&stream);
    coded.WriteTag(1 << 3 | 0);
    coded.WriteVarint32(code);
    coded.WriteTag(2 << 3 | 2);
    coded.WriteVarint32(static_cast<std::uint32_t>(error.message().size()));
    coded.WriteString(error.message());
  }
  return body;
}

}  // namespace skerry::platform::collector
