// SPDX-License-Identifier: Apache-2.0
//
// OTLP over HTTP, over real sockets (https://opentelemetry.io/docs/specs/otlp/#otlphttp).
#include <gtest/gtest.h>

#include "platform/collector/otlp/otlp_decode.h"
#include "platform/collector/otlp/otlp_receiver.h"
#include "platform/collector/testing/collector_fixture.h"
#include "platform/collector/traces/store/trace_store.h"
#include "skerry/async/go.h"
#include "skerry/grpc/compression.h"

namespace skerry::platform::collector {
namespace {

using fixtures::Answer;
using fixtures::kJson;
using fixtures::kProtobuf;
using fixtures::make_request;
using ExportResponse = opentelemetry::proto::collector::trace::v1::ExportTraceServiceResponse;

constexpr std::string_view kJsonExport = R"({"resourceSpans":[{
  "resource":{"attributes":[{"key":"service.name","value":{"stringValue":"order"}}]},
  "scopeSpans":[{"scope":{"name":"test"},"spans":[{
    "traceId":"aa000000000000000000000000000001","spanId":"0000000000000001","name":"from json","kind":2,
    "startTimeUnixNano":"1000000000","endTimeUnixNano":"2000000000"}]}]}]})";

class OtlpHttpTest : public fixtures::CollectorFixture {
 protected:
  static std::string one_span(std::uint64_t trace) {
    return make_request("order", {{.trace = trace}}).SerializeAsString();
  }
};

TEST_F(OtlpHttpTest, responds_to_protobuf_with_protobuf) {
  run([this]() -> Task<> {
    const Answer answer = co_await post(one_span(1), kProtobuf);
    EXPECT_EQ(answer.status, 200);
    EXPECT_EQ(answer.headers.get("content-type"), kProtobuf);
    ExportResponse response;
    EXPECT_TRUE(response.ParseFromString(answer.body));
    EXPECT_FALSE(response.has_partial_success());
    co_await expect_spans(1, 1);
  });
}

TEST_F(OtlpHttpTest, responds_to_json_with_json) {
  run([this]() -> Task<> {
    const Answer answer = co_await post(std::string(kJsonExport), "application/json; charset=utf-8");
    EXPECT_EQ(answer.status, 200);
    EXPECT_EQ(answer.headers.get("content-type"), kJson);
    EXPECT_EQ(answer.body, "{}");
    const boost::json::value traces = co_await data("/api/traces/aa000000000000000000000000000001");
    EXPECT_EQ(traces.at(0).at("spans").at(0).at("operationName").as_string(), "from json");
  });
}

TEST_F(OtlpHttpTest, accepts_compressed_bodies_in_both_encodings) {
  run([this]() -> Task<> {
    const std::string zipped = grpc::compress(grpc::Compression::kGzip, one_span(2));
    const std::string zipped_json = grpc::compress(grpc::Compression::kGzip, kJsonExport);
    const std::string deflated = grpc::compress(grpc::Compression::kDeflate, one_span(3));
    co_await expect_post(200, zipped, kProtobuf, "gzip");
    co_await expect_post(200, zipped_json, kJson, "gzip");
    co_await expect_post(200, deflated, kProtobuf, "deflate");
    for (std::uint64_t trace = 1; trace <= 3; ++trace) co_await expect_spans(trace, 1);
  });
}

TEST_F(OtlpHttpTest, malformed_bodies_are_400_with_a_status_message_and_store_nothing) {
  run([this]() -> Task<> {
    const std::string whole = one_span(1);
    const Answer cut = co_await post(whole.substr(0, whole.size() - 3), kProtobuf);
    EXPECT_EQ(cut.status, 400);
    EXPECT_EQ(cut.headers.get("content-type"), kProtobuf);
    EXPECT_EQ(cut.body.substr(0, 3), "\x08\x03\x12") << "google.rpc.Status with INVALID_ARGUMENT";
    const Answer no_json = co_await post("{\"resourceSpans\":[", kJson);
    EXPECT_EQ(no_json.status, 400);
    const boost::json::value status = co_await parse_json_value(no_json.body);
    EXPECT_EQ(status.at("code").to_number<int>(), 3);
    EXPECT_FALSE(status.at("message").as_string().empty());
    co_await expect_post(400, whole, kProtobuf, "gzip");
    co_await expect_post(400, whole, kJson);
    EXPECT_EQ(collector_->store().statistics().stored_spans, 0U);
  });
}

TEST_F(OtlpHttpTest, rejects_other_types_methods_and_paths) {
  run([this]() -> Task<> {
    co_await expect_post(415, one_span(1), "text/plain");
    co_await expect_post(415, one_span(1), "");
    co_await expect_post(415, one_span(1), kProtobuf, "br");
    http::Request read;
    read.target = "/v1/traces";
    const Answer wrong_method = co_await send(endpoints_.otlp_http, std::move(read));
    EXPECT_EQ(wrong_method.status, 405);
    EXPECT_EQ(wrong_method.headers.get("allow"), "POST");
    http::Request elsewhere;
    elsewhere.method = "POST";
    elsewhere.target = "/v1/profiles";
    const Answer unknown = co_await send(endpoints_.otlp_http, std::move(elsewhere));
    EXPECT_EQ(unknown.status, 404);
  });
}

TEST_F(OtlpHttpTest, a_body_over_the_limit_is_413_before_and_after_decompression) {
  run([this]() -> Task<> {
    co_await expect_post(413, std::string(kDefaultExportBytes + 1, 'x'), kProtobuf);
    co_await expect_post(413, std::string(3 * kDefaultExportBytes, 'x'), kProtobuf);
    const std::string bomb = grpc::compress(grpc::Compression::kGzip, std::string(kDefaultExportBytes + 1, 'x'));
    EXPECT_LT(bomb.size(), 100'000U);
    co_await expect_post(413, bomb, kProtobuf, "gzip");
  });
}

TEST_F(OtlpHttpTest, the_refusal_of_a_large_export_names_the_setting) {
  options_.settings.max_export_size = ByteSize{1U << 20U};
  run([this]() -> Task<> {
    const std::string body((1U << 20U) + 1, ' ');
    const Answer plain = co_await post(body, kJson);
    const Answer packed = co_await post(grpc::compress(grpc::Compression::kGzip, body), kJson, "gzip");
    for (const Answer* answer : {&plain, &packed}) {
      EXPECT_EQ(answer->status, 413);
      EXPECT_TRUE(answer->body.contains("telemetry.max_export_size")) << answer->body;
    }
  });
}

TEST_F(OtlpHttpTest, a_raised_limit_admits_a_larger_export) {
  options_.settings.max_export_size = ByteSize{3 * kDefaultExportBytes};
  run([this]() -> Task<> {
    auto request = make_request("order", {{.trace = 1}});
    request.mutable_resource_spans(0)->set_schema_url(std::string(2 * kDefaultExportBytes, 'x'));
    co_await expect_post(200, request.SerializeAsString(), kProtobuf);
    co_await expect_spans(1, 1);
  });
}

TEST_F(OtlpHttpTest, spans_that_can_never_be_stored_are_a_partial_success) {
  run([this]() -> Task<> {
    auto request = make_request("order", {{.trace = 1, .span = 1}, {.trace = 1, .span = 2}});
    request.mutable_resource_spans(0)->mutable_scope_spans(0)->mutable_spans(1)->set_trace_id("short");
    const Answer answer = co_await post(request.SerializeAsString(), kProtobuf);
    EXPECT_EQ(answer.status, 200);
    ExportResponse response;
    EXPECT_TRUE(response.ParseFromString(answer.body));
    EXPECT_EQ(response.partial_success().rejected_spans(), 1);
    EXPECT_FALSE(response.partial_success().error_message().empty());
    co_await expect_spans(1, 1);
  });
}

TEST_F(OtlpHttpTest, a_malformed_record_is_a_partial_success) {
  run([this]() -> Task<> {
    std::string body(kJsonExport);
    body.insert(body.find(R"("spans":[)") + 9, R"({"traceId":"xyz"},)");
    const Answer answer = co_await post(body, kJson);
    EXPECT_EQ(answer.status, 200);
    EXPECT_TRUE(answer.body.contains(R"("rejectedSpans":"1")") && answer.body.contains("xyz")) << answer.body;
    co_await expect_spans(1, 1);
  });
}

TEST_F(OtlpHttpTest, a_batch_of_many_spans_is_stored_whole) {
  run([this]() -> Task<> {
    std::vector<fixtures::SpanSpec> specs;
    for (std::uint64_t i = 1; i <= 10'000; ++i) specs.push_back({.trace = 1 + i % 100, .span = i, .start = i});
    co_await expect_post(200, make_request("order", specs).SerializeAsString(), kProtobuf);
    co_await expect_spans(7, 100);
    EXPECT_EQ(collector_->store().statistics().stored_spans, 10'000U);
  });
}

TEST_F(OtlpHttpTest, requests_over_the_limit_are_told_to_retry) {
  options_.settings.max_concurrent_exports = 0;
  run([this]() -> Task<> {
    const Answer busy = co_await post(one_span(1), kProtobuf);
    EXPECT_EQ(busy.status, 503);
    EXPECT_EQ(busy.headers.get("retry-after"), "1");
    co_await expect_spans(1, 0);
  });
}

TEST_F(OtlpHttpTest, a_slow_sender_keeps_no_other_out) {
  options_.receiver.max_exports_in_progress = 1;
  run([this]() -> Task<> {
    http::RequestHead head;
    head.method = "POST";
    head.target = "/v1/traces";
    head.authority = endpoints_.otlp_http.to_string();
    co_await head.headers.add("content-type", kProtobuf);
    const std::string body = one_span(1);
    http::Exchange slow = co_await client_->open(head);
    co_await slow.write(body.substr(0, 5));
    for (int i = 0; i < 3; ++i) co_await expect_post(200, one_span(2), kProtobuf);
    co_await slow.write(body.substr(5));
    co_await slow.finish();
    const http::ResponseHead answer = co_await slow.head();
    EXPECT_EQ(answer.status, 200);
    co_await expect_spans(1, 1);
    co_await expect_post(200, one_span(3), kProtobuf);
  });
}

Task<int> status_of_export(OtlpReceiver* receiver, std::string body, std::string encoding) {
  http::Request request = co_await http::request_to("POST", "http://localhost/v1/traces", http::Body(std::move(body)));
  co_await request.headers.add("content-type", kJson);
  co_await request.headers.add("content-encoding", encoding);
  const http::Response response = co_await receiver->handle(std::move(request));
  co_return response.status;
}

TEST(OtlpReceiver, counts_what_it_cannot_read) {
  OtlpReceiver receiver;
  receiver.accept_traces([](const OtlpTraceRequest&) -> Result<AppendOutcome> { return AppendOutcome(); });
  Runtime runtime({.workers = 1});
  std::vector<int> statuses;
  EXPECT_TRUE(runtime.run([&]() -> Task<> {
    std::string body(kJsonExport);
    body.insert(body.find(R"("spans":[)") + 9, R"({"traceId":"xyz"},{"traceId":"xyz"},)");
    statuses.push_back(co_await status_of_export(&receiver, body, "identity"));
    statuses.push_back(co_await status_of_export(&receiver, "{", "identity"));
    statuses.push_back(co_await status_of_export(&receiver, "{", "gzip"));
    statuses.push_back(co_await status_of_export(&receiver, std::string(kDefaultExportBytes + 1, ' '), "identity"));
  }));
  EXPECT_EQ(statuses, (std::vector{200, 400, 400, 413}));
  EXPECT_EQ(receiver.unreadable_records(), 2U);
  EXPECT_EQ(receiver.unreadable_exports(), 3U);
}

}  // namespace
}  // namespace skerry::platform::collector
