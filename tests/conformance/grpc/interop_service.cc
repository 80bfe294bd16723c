// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/grpc/interop_service.h"

#include <vector>

#include "skerry/async/sleep.h"
#include "skerry/grpc/call.h"

namespace skerry::conformance {
namespace {

constexpr std::string_view kInitialKey = "x-grpc-test-echo-initial";
constexpr std::string_view kTrailingKey = "x-grpc-test-echo-trailing-bin";

Result<> echo_metadata() {
  grpc::ServerCall& call = grpc::call();
  if (const auto value = call.metadata().find(kInitialKey)) {
    if (auto added = call.add_header(kInitialKey, std::string(*value)); !added) return added;
  }
  if (const auto value = call.metadata().find(kTrailingKey)) return call.add_trailer(kTrailingKey, std::string(*value));
  return {};
}

Result<> asked_outcome(const ::grpc::testing::EchoStatus& status) {
  if (status.code() == 0) return {};
  return fail(Error(code_from_number(status.code()), status.message()));
}

Result<std::string> zeros(std::int32_t size) {
  if (size < 0) return fail(Error::invalid_argument("a payload of {} bytes", size));
  return std::string(static_cast<std::size_t>(size), '\0');
}

Task<> answer(::grpc::testing::StreamingOutputCallRequest request,
              grpc::Sender<::grpc::testing::StreamingOutputCallResponse>& responses) {
  co_await asked_outcome(request.response_status());
  for (const auto& parameters : request.response_parameters()) {
    if (parameters.interval_us() > 0) co_await sleep(std::chrono::microseconds(parameters.interval_us()));
    if (parameters.compressed().value()) grpc::call().compress_responses(grpc::Compression::kGzip);
    ::grpc::testing::StreamingOutputCallResponse response;
    std::string body = co_await zeros(parameters.size());
    response.mutable_payload()->set_body(std::move(body));
    co_await responses.send(std::move(response));
  }
}

}  // namespace

Task<InteropService::Empty> InteropService::EmptyCall(Empty) { co_return Empty(); }

Task<InteropService::SimpleResponse> InteropService::UnaryCall(SimpleRequest request) {
  co_await echo_metadata();
  co_await asked_outcome(request.response_status());
  if (request.response_compressed().value()) grpc::call().compress_responses(grpc::Compression::kGzip);
  SimpleResponse response;
  std::string body = co_await zeros(request.response_size());
  response.mutable_payload()->set_body(std::move(body));
  if (request.fill_server_id()) response.set_server_id("skerry");
  co_return std::move(response);
}

Task<> InteropService::StreamingOutputCall(OutputRequest request, grpc::Sender<OutputResponse> responses) {
  co_await answer(std::move(request), responses);
}

Task<InteropService::InputResponse> InteropService::StreamingInputCall(grpc::Receiver<InputRequest> requests) {
  std::size_t bytes = 0;
  while (true) {
    const std::optional<InputRequest> request = co_await requests.receive();
    if (!request) break;
    bytes += request->payload().body().size();
  }
  InputResponse response;
  response.set_aggregated_payload_size(static_cast<std::int32_t>(bytes));
  co_return std::move(response);
}

Task<> InteropService::FullDuplexCall(grpc::Receiver<OutputRequest> requests, grpc::Sender<OutputResponse> responses) {
  co_await echo_metadata();
  while (true) {
    std::optional<OutputRequest> request = co_await requests.receive();
    if (!request) break;
    co_await answer(*std::move(request), responses);
  }
}

Task<> InteropService::HalfDuplexCall(grpc::Receiver<OutputRequest> requests, grpc::Sender<OutputResponse> responses) {
  std::vector<OutputRequest> all;
  while (true) {
    std::optional<OutputRequest> request = co_await requests.receive();
    if (!request) break;
    all.push_back(*std::move(request));
  }
  for (OutputRequest& request : all) co_await answer(std::move(request), responses);
}

}  // namespace skerry::conformance
