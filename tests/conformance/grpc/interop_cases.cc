// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/grpc/interop_cases.h"

#include <array>

#include "interop.skerry.h"

#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/open.h"

namespace skerry::conformance {
namespace {

using namespace std::chrono_literals;
using ::grpc::testing::Empty;
using ::grpc::testing::SimpleRequest;
using ::grpc::testing::SimpleResponse;
using ::grpc::testing::StreamingInputCallRequest;
using ::grpc::testing::StreamingInputCallResponse;
using ::grpc::testing::StreamingOutputCallRequest;
using ::grpc::testing::StreamingOutputCallResponse;
using ::grpc::testing::TestService;
using ::grpc::testing::UnimplementedService;
using ChannelPointer = std::shared_ptr<grpc::Channel>;

constexpr std::array<std::int32_t, 4> kRequestSizes{27182, 8, 1828, 45904};
constexpr std::array<std::int32_t, 4> kResponseSizes{31415, 9, 2653, 58979};
constexpr std::int32_t kLargeRequest = 271828;
constexpr std::int32_t kLargeResponse = 314159;
constexpr int kSoakCalls = 100;

Result<> expect(bool holds, std::string_view what) {
  if (holds) return {};
  return fail(Error::internal("expected {}", what));
}

template <class T>
Result<> expect_code(const Result<T>& outcome, Code code) {
  if (!outcome && outcome.error().code() == code) return {};
  return fail(Error::internal("expected code {}, got {}", static_cast<int>(code),
                              outcome ? "success" : outcome.error().to_string()));
}

SimpleRequest simple_request(std::int32_t size, std::int32_t response_size) {
  SimpleRequest request;
  request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size), '\0'));
  request.set_response_size(response_size);
  return request;
}

StreamingOutputCallRequest output_request(std::int32_t size, std::int32_t response_size) {
  StreamingOutputCallRequest request;
  request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size), '\0'));
  request.add_response_parameters()->set_size(response_size);
  return request;
}

Task<> expect_payload(grpc::Receiver<StreamingOutputCallResponse>& responses, std::int32_t size) {
  const std::optional<StreamingOutputCallResponse> response = co_await responses.receive();
  const bool has_the_size = response && response->payload().body().size() == static_cast<std::size_t>(size);
  co_await expect(has_the_size, "a response of the size that was asked for");
}

Task<> expect_end(grpc::Receiver<StreamingOutputCallResponse>& responses) {
  const std::optional<StreamingOutputCallResponse> response = co_await responses.receive();
  co_await expect(!response, "the end of the stream");
}

Task<> empty_unary(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  const Empty response = co_await client->EmptyCall(Empty());
  co_await expect(response.ByteSizeLong() == 0, "an empty response");
}

Task<> large_unary(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  const SimpleResponse response = co_await client->UnaryCall(simple_request(kLargeRequest, kLargeResponse));
  co_await expect(response.payload().body() == std::string(kLargeResponse, '\0'), "314159 zeros");
}

Task<> client_streaming(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  co_await with_scope([&](Scope& scope) -> Task<> {
    auto upload = grpc::open(scope, *client, &TestService::StreamingInputCall);
    for (const std::int32_t size : kRequestSizes) {
      StreamingInputCallRequest request;
      request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size), '\0'));
      co_await upload.requests.send(std::move(request));
    }
    upload.requests.close();
    const std::optional<StreamingInputCallResponse> response = co_await upload.response.receive();
    const bool has_the_sum = response && response->aggregated_payload_size() == 74922;
    co_await expect(has_the_sum, "a sum of 74922 bytes");
  });
}

Task<> server_streaming(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  co_await with_scope([&](Scope& scope) -> Task<> {
    StreamingOutputCallRequest request;
    for (const std::int32_t size : kResponseSizes) request.add_response_parameters()->set_size(size);
    auto responses = grpc::open(scope, *client, &TestService::StreamingOutputCall, request);
    for (const std::int32_t size : kResponseSizes) co_await expect_payload(responses, size);
    co_await expect_end(responses);
  });
}

Task<> ping_pong(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  co_await with_scope([&](Scope& scope) -> Task<> {
    auto chat = grpc::open(scope, *client, &TestService::FullDuplexCall);
    for (std::size_t i = 0; i < kRequestSizes.size(); ++i) {
      co_await chat.requests.send(output_request(kRequestSizes[i], kResponseSizes[i]));
      co_await expect_payload(chat.responses, kResponseSizes[i]);
    }
    chat.requests.close();
    co_await expect_end(chat.responses);
  });
}

Task<> empty_stream(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  co_await with_scope([&](Scope& scope) -> Task<> {
    auto chat = grpc::open(scope, *client, &TestService::FullDuplexCall);
    chat.requests.close();
    co_await expect_end(chat.responses);
  });
}

Task<> timeout_on_sleeping_server(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  const Result<> outcome = co_await with_timeout(1ms, with_scope([&](Scope& scope) -> Task<> {
                                                   auto chat = grpc::open(scope, *client, &TestService::FullDuplexCall);
                                                   StreamingOutputCallRequest request;
                                                   request.mutable_payload()->set_body(std::string(27182, '\0'));
                                                   co_await chat.requests.send(std::move(request));
                                                   (void)co_await chat.responses.receive();
                                                 }))
                               .result();
  co_await expect_code(outcome, Code::kDeadlineExceeded);
}

Task<> cancel_after_begin(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  const Result<> outcome = co_await with_scope([&](Scope& scope) -> Task<> {
                             auto upload = grpc::open(scope, *client, &TestService::StreamingInputCall);
                             scope.cancel();
                             (void)co_await upload.response.receive();
                           }).result();
  co_await expect_code(outcome, Code::kCancelled);
  co_await empty_unary(channel);
}

Task<> cancel_after_first_response(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  const Result<> outcome = co_await with_scope([&](Scope& scope) -> Task<> {
                             auto chat = grpc::open(scope, *client, &TestService::FullDuplexCall);
                             co_await chat.requests.send(output_request(kRequestSizes[0], kResponseSizes[0]));
                             co_await expect_payload(chat.responses, kResponseSizes[0]);
                             scope.cancel();
                             (void)co_await chat.responses.receive();
                           }).result();
  co_await expect_code(outcome, Code::kCancelled);
  co_await empty_unary(channel);
}

/// Makes a call of each kind, asking the server to return this status.
Task<> expect_status(ChannelPointer channel, std::string message) {
  const auto client = grpc::make_client<TestService>(channel);
  const Error expected = Error::unknown("{}", message);
  SimpleRequest request;
  request.mutable_response_status()->set_code(static_cast<int>(Code::kUnknown));
  request.mutable_response_status()->set_message(message);
  const Result<SimpleResponse> unary = co_await client->UnaryCall(request).result();
  const bool unary_failed = !unary && unary.error() == expected;
  co_await expect(unary_failed, "the status of the unary call");
  co_await with_scope([&](Scope& scope) -> Task<> {
    auto chat = grpc::open(scope, *client, &TestService::FullDuplexCall);
    StreamingOutputCallRequest asking;
    *asking.mutable_response_status() = request.response_status();
    co_await chat.requests.send(std::move(asking));
    chat.requests.close();
    const Result<std::optional<StreamingOutputCallResponse>> end = co_await chat.responses.receive().result();
    const bool stream_failed = !end && end.error() == expected;
    co_await expect(stream_failed, "the status of the stream");
  });
}

Task<> status_code_and_message(ChannelPointer channel) {
  co_await expect_status(std::move(channel), "test status message");
}

Task<> special_status_message(ChannelPointer channel) {
  co_await expect_status(std::move(channel),
                         "\t\ntest with whitespace\r\nand Unicode BMP \u263a and non-BMP \U0001F608\t\n");
}

Task<> custom_metadata(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  const std::string bytes = "\x0a\x0b\x0a\x0b\x0a\x0b";
  grpc::ResponseMetadata received;
  const grpc::CallOptions options{.metadata = {{"x-grpc-test-echo-initial", "test_initial_metadata_value"},
                                               {"x-grpc-test-echo-trailing-bin", bytes}},
                                  .received = &received};
  const auto came_back = [&] {
    return expect(received.headers.find("x-grpc-test-echo-initial") == "test_initial_metadata_value" &&
                      received.trailers.find("x-grpc-test-echo-trailing-bin") == bytes,
                  "the metadata in the headers and in the trailers");
  };
  co_await grpc::with_options(options, client->UnaryCall(simple_request(1, 1)));
  co_await came_back();
  received = {};
  co_await grpc::with_options(options, with_scope([&](Scope& scope) -> Task<> {
                                auto chat = grpc::open(scope, *client, &TestService::FullDuplexCall);
                                co_await chat.requests.send(output_request(1, 1));
                                co_await expect_payload(chat.responses, 1);
                                chat.requests.close();
                                co_await expect_end(chat.responses);
                              }));
  co_await came_back();
}

Task<> unimplemented_method(ChannelPointer channel) {
  const auto client = grpc::make_client<TestService>(channel);
  co_await expect_code(co_await client->UnimplementedCall(Empty()).result(), Code::kUnimplemented);
}

Task<> unimplemented_service(ChannelPointer channel) {
  const auto client = grpc::make_client<UnimplementedService>(channel);
  co_await expect_code(co_await client->UnimplementedCall(Empty()).result(), Code::kUnimplemented);
}

Task<> rpc_soak(ChannelPointer channel) {
  for (int i = 0; i < kSoakCalls; ++i) co_await large_unary(channel);
}

}  // namespace

const std::vector<InteropCase>& interop_cases() {
  static const std::vector<InteropCase> kCases{
      {"empty_unary", empty_unary},
      {"large_unary", large_unary},
      {"client_streaming", client_streaming},
      {"server_streaming", server_streaming},
      {"ping_pong", ping_pong},
      {"empty_stream", empty_stream},
      {"timeout_on_sleeping_server", timeout_on_sleeping_server},
      {"cancel_after_begin", cancel_after_begin},
      {"cancel_after_first_response", cancel_after_first_response},
      {"status_code_and_message", status_code_and_message},
      {"special_status_message", special_status_message},
      {"custom_metadata", custom_metadata},
      {"unimplemented_method", unimplemented_method},
      {"unimplemented_service", unimplemented_service},
      {"rpc_soak", rpc_soak},
  };
  return kCases;
}

}  // namespace skerry::conformance
