// SPDX-License-Identifier: Apache-2.0
//
// The Connect protocol as its clients send and read it.
#include "skerry/grpc/server/connect_call.h"

#include <boost/json/value.hpp>

#include "skerry/base/encoding.h"
#include "skerry/base/json.h"
#include "skerry/grpc/testing/wire_suite.h"
#include "skerry/http/uri.h"

namespace skerry::grpc {
namespace {

using testing::EchoRequest;

http::Request connect_request(const WireSetup& setup, std::string_view method, std::string_view type,
                              std::string body) {
  http::Request request = setup.grpc_request(method, std::move(body));
  EXPECT_TRUE(request.headers.set("content-type", type));
  EXPECT_TRUE(request.headers.add("connect-protocol-version", "1"));
  return request;
}

std::string json_frame(std::string_view json) {
  std::string frame;
  append_frame(frame, false, json);
  return frame;
}

/// A stream's frames: the messages, then the JSON of its end.
std::vector<std::string> connect_frames(std::string_view bytes) {
  std::vector<std::string> frames;
  while (bytes.size() >= kMessagePrefixBytes) {
    std::size_t length = 0;
    for (int i = 1; i < 5; ++i) length = length << 8 | static_cast<unsigned char>(bytes[i]);
    const bool last = bytes.size() == kMessagePrefixBytes + length;
    EXPECT_EQ(bytes[0], last ? '\2' : '\0');
    frames.emplace_back(bytes.substr(kMessagePrefixBytes, length));
    bytes.remove_prefix(std::min(bytes.size(), kMessagePrefixBytes + length));
  }
  return frames;
}

TEST(GrpcServerConnect, unary_call_is_one_message_each_way_with_trailers_among_the_headers) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    EchoRequest request;
    request.set_text("hello");
    for (http::Client* client : {setup.http1, setup.http2}) {
      http::Request call = connect_request(setup, "Echo", "application/proto", request.SerializeAsString());
      EXPECT_TRUE(call.headers.add("x-echo", "there"));
      EXPECT_TRUE(call.headers.add("x-echo-trailer-bin", "AP8="));
      WireAnswer answer = co_await exchange_wire(*client, std::move(call));
      EXPECT_EQ(answer.status, 200);
      EXPECT_EQ(answer.headers.get("content-type"), "application/proto");
      EXPECT_EQ(answer.headers.get("x-echo"), "there");
      EXPECT_EQ(answer.headers.get("trailer-x-echo-trailer-bin"), "AP8");
      testing::EchoResponse response;
      EXPECT_TRUE(response.ParseFromString(answer.body));
      EXPECT_EQ(response.text(), "hello");
      answer = co_await exchange_wire(*client, connect_request(setup, "Echo", "application/json", R"({"text":"x"})"));
      EXPECT_EQ(answer.headers.get("content-type"), "application/json");
      EXPECT_EQ(answer.body, R"({"text":"x","number":0})");
    }
  });
}

TEST(GrpcServerConnect, failure_of_a_unary_call_has_a_status_and_a_code_in_json) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    const std::initializer_list<std::tuple<int, int, std::string_view>> failures = {
        {1, 499, "canceled"}, {5, 404, "not_found"}, {9, 400, "failed_precondition"}};
    for (const auto& [code, status, name] : failures) {
      EchoRequest request;
      request.set_text("no u9");
      request.set_fail_code(code);
      const WireAnswer answer = co_await exchange_wire(
          *setup.http1, connect_request(setup, "Echo", "application/proto", request.SerializeAsString()));
      EXPECT_EQ(answer.status, status);
      EXPECT_EQ(answer.headers.get("content-type"), "application/json");
      const Result<boost::json::value> error = parse_json_value(answer.body);
      EXPECT_TRUE(error) << answer.body;
      if (!error) continue;
      EXPECT_EQ(error->at("code").as_string(), name);
      EXPECT_EQ(error->at("message").as_string(), "no u9");
      EXPECT_EQ(error->at("details").at(0).at("type").as_string(), "google.rpc.ErrorInfo");
    }
  });
}

TEST(GrpcServerConnect, get_calls_a_method_without_side_effects) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    EchoRequest message;
    message.set_text("\xc3\xbc?\?>");
    std::string bytes = base64_encode(message.SerializeAsString());
    std::ranges::replace(bytes, '/', '_');
    std::ranges::replace(bytes, '+', '-');
    const std::initializer_list<std::pair<std::string, int>> queries = {
        {"?connect=v1&encoding=json&message=%7B%22text%22%3A%22x%22%7D", 200},
        {"?connect=v1&encoding=proto&base64=1&message=" + http::percent_encode(bytes), 200},
        {"?encoding=thrift&message=x", 415},
        {"?encoding=json&message=%7B", 400},
        {"?encoding=json", 400},
        {"", 400}};
    for (const auto& [query, status] : queries) {
      http::Request get = setup.grpc_request("Look", "");
      get.method = "GET";
      get.target += query;
      get.headers.clear();
      const WireAnswer answer = co_await exchange_wire(*setup.http1, std::move(get));
      EXPECT_EQ(answer.status, status) << query << answer.body;
    }
    http::Request get = setup.grpc_request("Echo", "");
    get.method = "GET";
    get.target += "?encoding=json&message=%7B%7D";
    const WireAnswer answer = co_await exchange_wire(*setup.http1, std::move(get));
    EXPECT_EQ(answer.status, 405);
  });
}

TEST(GrpcServerConnect, streams_end_with_their_outcome_in_json) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    constexpr std::string_view kType = "application/connect+json";
    for (http::Client* client : {setup.http1, setup.http2}) {
      http::Request expand = connect_request(setup, "Expand", kType, json_frame(R"({"text": "a", "count": 2})"));
      EXPECT_TRUE(expand.headers.add("x-echo-trailer-bin", "AP8="));
      WireAnswer answer = co_await exchange_wire(*client, std::move(expand));
      EXPECT_EQ(answer.headers.get("content-type"), kType);
      EXPECT_EQ(connect_frames(answer.body),
                (std::vector<std::string>{R"({"text":"a","number":0})", R"({"text":"a","number":1})",
                                          R"({"metadata":{"x-echo-trailer-bin":["AP8"]}})"}));
      const std::string failing = json_frame(R"({"text": "no", "failCode": 7})");
      answer = co_await exchange_wire(*client, connect_request(setup, "Expand", kType, failing));
      EXPECT_EQ(answer.status, 200);
      std::vector<std::string> frames = connect_frames(answer.body);
      EXPECT_EQ(frames.size(), 1U);
      EXPECT_TRUE(!frames.empty() && frames[0].starts_with(R"({"error":{"code":"permission_denied","message":"no")"));
      const std::string two = json_frame(R"({"text": "a"})") + json_frame(R"({"text": "b"})");
      answer = co_await exchange_wire(*client, connect_request(setup, "Collect", kType, two));
      frames = connect_frames(answer.body);
      EXPECT_EQ(frames.size(), 2U);
      if (!frames.empty()) EXPECT_EQ(frames[0], R"({"text":"ab","number":2})");
    }
  });
}

TEST(GrpcServerConnect, compresses_both_ways_and_rejects_compression_bomb) {
  run_wire_test(
      [](WireSetup& setup) -> Task<> {
        const auto zipped = [&](std::string_view method, std::string_view type, std::string body) {
          const std::string prefix = method == "Echo" ? "" : "connect-";
          http::Request request = connect_request(setup, method, type, std::move(body));
          EXPECT_TRUE(request.headers.add(prefix + "content-encoding", "gzip"));
          EXPECT_TRUE(request.headers.add(prefix + "accept-encoding", "gzip"));
          return request;
        };
        const std::string json = R"({"text": ")" + std::string(5000, 'x') + R"(", "count": 1})";
        WireAnswer answer = co_await exchange_wire(
            *setup.http1, zipped("Echo", "application/json", compress(Compression::kGzip, json)));
        EXPECT_EQ(answer.headers.get("content-encoding"), "gzip");
        EXPECT_LT(answer.body.size(), 500U);
        std::string frame;
        append_frame(frame, true, compress(Compression::kGzip, json));
        answer = co_await exchange_wire(*setup.http1, zipped("Expand", "application/connect+json", frame));
        EXPECT_EQ(answer.headers.get("connect-content-encoding"), "gzip");
        EXPECT_TRUE(answer.body.starts_with('\1'));

        const std::string bomb = compress(Compression::kGzip, std::string(kReceiveMessageBytesMax + 1, ' '));
        answer = co_await exchange_wire(*setup.http1, zipped("Echo", "application/json", bomb));
        EXPECT_EQ(answer.status, 429);
        frame.clear();
        append_frame(frame, true, bomb);
        answer = co_await exchange_wire(*setup.http1, zipped("Expand", "application/connect+json", frame));
        EXPECT_NE(answer.body.find("resource_exhausted"), std::string::npos);
      },
      {.compression = Compression::kGzip});
}

TEST(GrpcServerConnect, deadline_is_in_milliseconds) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    const auto within = [&](std::string_view time) {
      http::Request request = connect_request(setup, "Echo", "application/json", R"({"delayMs": 60000})");
      EXPECT_TRUE(request.headers.add("connect-timeout-ms", time));
      return request;
    };
    WireAnswer answer = co_await exchange_wire(*setup.http1, within("20"));
    EXPECT_EQ(answer.status, 504);
    EXPECT_EQ(setup.implementation->running(), 0);
    for (const auto* malformed : {"soon", "-1", "12345678901"}) {
      answer = co_await exchange_wire(*setup.http1, within(malformed));
      EXPECT_EQ(answer.status, 400) << malformed;
    }
  });
}

TEST(GrpcServerConnect, rejects_unary_and_streaming_mismatch) {
  run_wire_test([](WireSetup& setup) -> Task<> {
    for (const auto& [method, type] : {std::pair("Echo", "application/connect+json"), {"Expand", "application/json"}}) {
      const WireAnswer answer = co_await exchange_wire(*setup.http1, connect_request(setup, method, type, "{}"));
      EXPECT_EQ(answer.status, 415) << method;
    }
  });
}

}  // namespace
}  // namespace skerry::grpc
