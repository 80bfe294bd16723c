// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/otlp/otlp_decode.h"

#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>
#include <opentelemetry/proto/collector/logs/v1/logs_service.pb.h>
#include <opentelemetry/proto/collector/metrics/v1/metrics_service.pb.h>

#include "platform/collector/testing/spans.h"
#include "skerry/base/encoding.h"

namespace skerry::platform::collector {
namespace {

using opentelemetry::proto::collector::trace::v1::ExportTraceServiceResponse;

// The example request of OTLP's documentation, with every kind of value added.
constexpr std::string_view kJsonRequest = R"({
  "resourceSpans": [{
    "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "my.service"}}]},
    "scopeSpans": [{
      "scope": {"name": "my.library", "version": "1.0.0"},
      "spans": [{
        "traceId": "5B8EFFF798038103D269B633813FC60C",
        "spanId": "eee19b7ec3c1b174",
        "parentSpanId": "eee19b7ec3c1b173",
        "name": "I'm a server span",
        "startTimeUnixNano": "1544712660000000000",
        "endTimeUnixNano": 1544712661000000000,
        "kind": 2,
        "flags": 257,
        "attributes": [
          {"key": "text", "value": {"stringValue": "value"}},
          {"key": "whole", "value": {"intValue": "-7"}},
          {"key": "number", "value": {"doubleValue": 1.5}},
          {"key": "flag", "value": {"boolValue": true}},
          {"key": "list", "value": {"arrayValue": {"values": [{"intValue": 1}]}}},
          {"key": "bytes", "value": {"bytesValue": "AAEC"}}
        ],
        "events": [{"timeUnixNano": "1544712660500000000", "name": "event"}],
        "links": [{"traceId": "5b8efff798038103d269b633813fc60d", "spanId": "eee19b7ec3c1b175"}],
        "status": {"code": 2, "message": "broken"},
        "fieldOfTheFuture": {"a": [1, 2]}
      }]
    }]
  }]
})";

TEST(OtlpDecode, reads_json_with_hexadecimal_ids_and_numeric_enums) {
  const Result<OtlpTraceRequest> request = decode_trace_request(kJsonRequest, OtlpEncoding::kJson);
  ASSERT_TRUE(request.has_value()) << request.error().to_string();
  const auto& scope_spans = request->resource_spans(0).scope_spans(0);
  EXPECT_EQ(scope_spans.scope().version(), "1.0.0");
  const OtlpSpan& span = scope_spans.spans(0);
  EXPECT_EQ(hex_encode(span.trace_id()), "5b8efff798038103d269b633813fc60c");
  EXPECT_EQ(hex_encode(span.span_id()), "eee19b7ec3c1b174");
  EXPECT_EQ(hex_encode(span.parent_span_id()), "eee19b7ec3c1b173");
  EXPECT_EQ(hex_encode(span.links(0).trace_id()), "5b8efff798038103d269b633813fc60d");
  EXPECT_EQ(hex_encode(span.links(0).span_id()), "eee19b7ec3c1b175");
  EXPECT_EQ(span.kind(), OtlpSpan::SPAN_KIND_SERVER);
  EXPECT_EQ(span.start_time_unix_nano(), 1544712660000000000U);
  EXPECT_EQ(span.end_time_unix_nano(), 1544712661000000000U);
  EXPECT_EQ(span.flags(), 257U);
  EXPECT_EQ(span.status().code(), opentelemetry::proto::trace::v1::Status::STATUS_CODE_ERROR);
  EXPECT_EQ(span.attributes(1).value().int_value(), -7);
  EXPECT_EQ(span.attributes(5).value().bytes_value(), std::string("\0\1\2", 3));
}

TEST(OtlpDecode, json_and_protobuf_decode_identically) {
  const OtlpTraceRequest from_json = decode_trace_request(kJsonRequest, OtlpEncoding::kJson).value();
  const auto from_protobuf = decode_trace_request(from_json.SerializeAsString(), OtlpEncoding::kProtobuf);
  ASSERT_TRUE(from_protobuf.has_value());
  EXPECT_EQ(from_protobuf->SerializeAsString(), from_json.SerializeAsString());
}

TEST(OtlpDecode, invalid_id_decodes_as_empty_without_affecting_the_rest) {
  for (const char* id : {"zzzz", "5b8efff798038103d269b633813f", "5b8efff798038103d269b633813fc6-_", ""}) {
    const std::string json = R"({"resourceSpans":[{"scopeSpans":[{"spans":[{"traceId":")" + std::string(id) +
                             R"(","spanId":"eee19b7ec3c1b174"},{"traceId":"5b8efff798038103d269b633813fc60c"}]}]}]})";
    const Result<OtlpTraceRequest> request = decode_trace_request(json, OtlpEncoding::kJson);
    ASSERT_TRUE(request.has_value()) << id;
    const auto& spans = request->resource_spans(0).scope_spans(0).spans();
    EXPECT_NE(spans[0].trace_id().size(), 16U) << id;
    EXPECT_EQ(spans[1].trace_id().size(), 16U);
  }
}

TEST(OtlpDecode, rejects_malformed_requests) {
  for (const char* body : {"", "[]", "{", R"({"resourceSpans":[{"scopeSpans":[{"spans":[{"traceId":"xyz"}]}]}]})",
                           R"({"resourceSpans":[{"resource":7}]})", "\xFF"}) {
    const auto request = decode_trace_request(body, OtlpEncoding::kJson);
    ASSERT_FALSE(request.has_value()) << body;
    EXPECT_EQ(request.error().code(), Code::kInvalidArgument);
  }
  EXPECT_FALSE(decode_trace_request("\x0A\x05short", OtlpEncoding::kProtobuf).has_value() &&
               decode_trace_request("\x0A\xFF", OtlpEncoding::kProtobuf).has_value());
  EXPECT_TRUE(decode_trace_request("", OtlpEncoding::kProtobuf).has_value()) << "an empty request is one";
}

std::string json_with_spans(std::string_view spans) {
  return R"({"resourceSpans":[{"scopeSpans":[{"scope":{"name":"spans"},"spans":[)" + std::string(spans) + "]}]}]}";
}

std::string span_names_in(const OtlpTraceRequest& request) {
  std::string names;
  for (const OtlpSpan& span : request.resource_spans(0).scope_spans(0).spans()) names += span.name() + ";";
  return names;
}

TEST(OtlpDecode, repairs_broken_characters) {
  const std::string json =
      json_with_spans(R"({"name":"a\ud83d"},{"name":"\ude00\ud83d\ude00"},{"name":"\\ud83d"},{"name":"caf)"
                      "\xe9"
                      R"("})");
  OtlpTraceRequest request = decode_trace_request(json, OtlpEncoding::kJson).value();
  EXPECT_EQ(span_names_in(request), "a\uFFFD;\uFFFD\U0001F600;\\ud83d;caf\uFFFD;");

  request = decode_trace_request(json_with_spans(R"({"name":"caf?"},{"name":"b"})"), OtlpEncoding::kJson).value();
  std::string bytes = request.SerializeAsString();
  bytes[bytes.find('?')] = '\xe9';
  EXPECT_EQ(span_names_in(decode_trace_request(bytes, OtlpEncoding::kProtobuf).value()), "caf\uFFFD;b;");
}

TEST(OtlpDecode, a_latin_1_byte_in_a_log_body_costs_no_line) {
  const std::string json = R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[
    {"body":{"stringValue":"a"}},{"body":{"stringValue":"caf?"}},{"body":{"stringValue":"b"}}]}]}]})";
  const std::string protobuf = decode_logs_request(json, OtlpEncoding::kJson).value().SerializeAsString();
  for (const OtlpEncoding encoding : {OtlpEncoding::kJson, OtlpEncoding::kProtobuf}) {
    std::string bytes = encoding == OtlpEncoding::kJson ? json : protobuf;
    bytes.replace(bytes.find("caf?"), 4, "caf\xe9");
    AppendOutcome skipped;
    const OtlpLogsRequest request = decode_logs_request(bytes, encoding, &skipped).value();
    std::string bodies;
    for (const auto& record : request.resource_logs(0).scope_logs(0).log_records()) {
      bodies += record.body().string_value() + ";";
    }
    EXPECT_EQ(bodies, "a;caf\uFFFD;b;");
    EXPECT_EQ(skipped.rejected, 0U);
  }
}

TEST(OtlpDecode, keeps_an_integer_beyond_64_bits_as_a_double) {
  const std::string json = json_with_spans(R"({"attributes":[{"value":{"intValue":18446744073709552000}},
    {"value":{"intValue" : "9223372036854775807"}},{"value":{"intValue":-1e+30}}]})");
  const OtlpTraceRequest request = decode_trace_request(json, OtlpEncoding::kJson).value();
  const OtlpSpan& span = request.resource_spans(0).scope_spans(0).spans(0);
  EXPECT_EQ(span.attributes(0).value().double_value(), 0x1p64);
  EXPECT_EQ(span.attributes(1).value().int_value(), INT64_MAX);
  EXPECT_EQ(span.attributes(2).value().double_value(), -1e30);
}

TEST(OtlpDecode, a_malformed_json_record_costs_only_itself) {
  AppendOutcome skipped;
  const std::string json = json_with_spans(
      R"({"traceId":"xyz"}, {"name":"a}\"{"}, {"kind":[]}, {"name":"b"}, {"status":7} , {"endTimeUnixNano":"-1"})");
  EXPECT_EQ(span_names_in(decode_trace_request(json, OtlpEncoding::kJson, &skipped).value()), "a}\"{;b;");
  EXPECT_EQ(skipped.rejected, 4U);
  EXPECT_TRUE(skipped.message.contains("xyz")) << skipped.message;

  const std::string_view points = R"({"resource_metrics":[{"scopeMetrics":[{"metrics":[
    {"sum":{"dataPoints":[{"asInt":"x"},{"asInt":1}]}},{"histogram":{"data_points":[{"count":1.5}]}}]}]}]})";
  const OtlpMetricsRequest metrics = decode_metrics_request(points, OtlpEncoding::kJson, &skipped).value();
  EXPECT_EQ(metrics.resource_metrics(0).scope_metrics(0).metrics(0).sum().data_points_size(), 1);
  EXPECT_EQ(skipped.rejected, 2U);
}

TEST(OtlpDecode, a_protobuf_record_that_is_nested_too_deeply_costs_only_itself) {
  OtlpTraceRequest request;
  auto* spans = request.add_resource_spans()->add_scope_spans();
  OtlpValue* inner = spans->add_spans()->add_attributes()->mutable_value();
  for (int i = 0; i < 60; ++i) inner = inner->mutable_array_value()->add_values();
  spans->add_spans()->set_name("flat");
  AppendOutcome skipped;
  EXPECT_EQ(span_names_in(decode_trace_request(request.SerializeAsString(), OtlpEncoding::kProtobuf, &skipped).value()),
            "flat;");
  EXPECT_EQ(skipped.rejected, 1U);
}

TEST(OtlpDecode, a_large_request_decodes_unchanged) {
  OtlpTraceRequest request = decode_trace_request(kJsonRequest, OtlpEncoding::kJson).value();
  request.mutable_resource_spans(0)->set_schema_url(std::string(2 * 1024 * 1024, 'x'));
  const std::string bytes = request.SerializeAsString();
  EXPECT_TRUE(decode_trace_request(bytes, OtlpEncoding::kProtobuf).value().SerializeAsString() == bytes);
}

TEST(OtlpDecode, rejects_excessive_nesting) {
  std::string value = R"({"stringValue":"x"})";
  for (int i = 0; i < 5000; ++i) value.insert(0, R"({"arrayValue":{"values":[)").append("]}}");
  const std::string json = R"({"resourceSpans":[{"resource":{"attributes":[{"key":"k","value":)" + value + "}]}}]}";
  EXPECT_FALSE(decode_trace_request(json, OtlpEncoding::kJson).has_value());
  OtlpTraceRequest request;
  OtlpValue* inner = request.add_resource_spans()->mutable_resource()->add_attributes()->mutable_value();
  for (int i = 0; i < 5000; ++i) inner = inner->mutable_array_value()->add_values();
  EXPECT_FALSE(decode_trace_request(request.SerializeAsString(), OtlpEncoding::kProtobuf).has_value());
}

TEST(OtlpDecode, rejects_oversized_requests) {
  EXPECT_FALSE(decode_trace_request(std::string(kDefaultExportBytes + 1, ' '), OtlpEncoding::kJson).has_value());
}

TEST(OtlpResponse, reports_rejected_spans) {
  const AppendOutcome outcome{.accepted = 1, .rejected = 3, .message = "too \"large\""};
  ExportTraceServiceResponse response;
  ASSERT_TRUE(response.ParseFromString(encode_export_response(outcome, OtlpEncoding::kProtobuf, "rejectedSpans")));
  EXPECT_EQ(response.partial_success().rejected_spans(), 3);
  EXPECT_EQ(encode_export_response(outcome, OtlpEncoding::kJson, "rejectedSpans"),
            R"({"partialSuccess":{"rejectedSpans":"3","errorMessage":"too \"large\""}})");
}

TEST(OtlpResponse, is_empty_for_full_success) {
  EXPECT_EQ(encode_export_response({.accepted = 2}, OtlpEncoding::kProtobuf, "rejectedSpans"), "");
  EXPECT_EQ(encode_export_response({.accepted = 2}, OtlpEncoding::kJson, "rejectedSpans"), "{}");
}

TEST(OtlpResponse, an_error_is_a_status_message) {
  const Error error = Error::invalid_argument("no request");
  EXPECT_EQ(encode_otlp_error(error, OtlpEncoding::kJson), R"({"code":3,"message":"no request"})");
  EXPECT_EQ(encode_otlp_error(error, OtlpEncoding::kProtobuf), "\x08\x03\x12\x0Ano request");
}

}  // namespace
}  // namespace skerry::platform::collector
