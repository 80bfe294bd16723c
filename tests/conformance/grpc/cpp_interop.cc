// SPDX-License-Identifier: Apache-2.0
//
// A grpc++ client and server for the gRPC interop tests; those in the grpc++ source tree are not packaged. Same usage
// as ours (interop.cc):
//
//   grpc_cpp_interop server [CERTIFICATE KEY]
//   grpc_cpp_interop client PORT [AUTHORITY]
#include <fmt/format.h>
#include <grpcpp/grpcpp.h>

#include <array>
#include <csignal>
#include <cstdio>
#include <fstream>
#include <functional>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "interop.grpc.pb.h"

namespace {

using namespace grpc::testing;  // NOLINT(google-build-using-namespace): the messages of the tests
using grpc::ClientContext;
using grpc::ServerContext;
using grpc::Status;
using grpc::StatusCode;
using peer::TestService;

constexpr std::array<int, 4> kRequestSizes{27182, 8, 1828, 45904};
constexpr std::array<int, 4> kResponseSizes{31415, 9, 2653, 58979};
constexpr const char* kInitialKey = "x-grpc-test-echo-initial";
constexpr const char* kTrailingKey = "x-grpc-test-echo-trailing-bin";

std::string text_of(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return std::move(text).str();
}

std::string value_of(const std::multimap<grpc::string_ref, grpc::string_ref>& metadata, const char* key) {
  const auto found = metadata.find(key);
  return found != metadata.end() ? std::string(found->second.data(), found->second.size()) : std::string();
}

// The server --------------------------------------------------------------------------------------------------------

void echo_metadata(ServerContext& context) {
  if (const std::string value = value_of(context.client_metadata(), kInitialKey); !value.empty()) {
    context.AddInitialMetadata(kInitialKey, value);
  }
  if (const std::string value = value_of(context.client_metadata(), kTrailingKey); !value.empty()) {
    context.AddTrailingMetadata(kTrailingKey, value);
  }
}

Status asked_status(const EchoStatus& status) {
  return Status(static_cast<StatusCode>(status.code()), status.message());
}

class TestServer final : public TestService::Service {
  Status EmptyCall(ServerContext*, const Empty*, Empty*) override { return Status::OK; }

  Status UnaryCall(ServerContext* context, const SimpleRequest* request, SimpleResponse* response) override {
    echo_metadata(*context);
    if (request->response_compressed().value()) context->set_compression_algorithm(GRPC_COMPRESS_GZIP);
    response->mutable_payload()->set_body(std::string(static_cast<std::size_t>(request->response_size()), '\0'));
    return asked_status(request->response_status());
  }

  Status StreamingOutputCall(ServerContext* context, const StreamingOutputCallRequest* request,
                             grpc::ServerWriter<StreamingOutputCallResponse>* responses) override {
    return answer(*context, *request, [&](const auto& response) { responses->Write(response); });
  }

  Status StreamingInputCall(ServerContext*, grpc::ServerReader<StreamingInputCallRequest>* requests,
                            StreamingInputCallResponse* response) override {
    StreamingInputCallRequest request;
    int bytes = 0;
    while (requests->Read(&request)) bytes += static_cast<int>(request.payload().body().size());
    response->set_aggregated_payload_size(bytes);
    return Status::OK;
  }

  using Stream = grpc::ServerReaderWriter<StreamingOutputCallResponse, StreamingOutputCallRequest>;
  Status FullDuplexCall(ServerContext* context, Stream* stream) override {
    echo_metadata(*context);
    StreamingOutputCallRequest request;
    while (stream->Read(&request)) {
      const Status status = answer(*context, request, [&](const auto& response) { stream->Write(response); });
      if (!status.ok()) return status;
    }
    return Status::OK;
  }

  template <class Write>
  static Status answer(ServerContext&, const StreamingOutputCallRequest& request, Write write) {
    if (request.response_status().code() != 0) return asked_status(request.response_status());
    for (const ResponseParameters& parameters : request.response_parameters()) {
      StreamingOutputCallResponse response;
      response.mutable_payload()->set_body(std::string(static_cast<std::size_t>(parameters.size()), '\0'));
      write(response);
    }
    return Status::OK;
  }
};

void serve(const std::vector<std::string>& files) {
  std::shared_ptr<grpc::ServerCredentials> credentials = grpc::InsecureServerCredentials();
  if (!files.empty()) {
    grpc::SslServerCredentialsOptions options;
    options.pem_key_cert_pairs.push_back({text_of(files[1]), text_of(files[0])});
    credentials = grpc::SslServerCredentials(options);
  }
  TestServer service;
  int port = 0;
  grpc::ServerBuilder builder;
  builder.AddListeningPort("127.0.0.1:0", credentials, &port);
  builder.RegisterService(&service);
  const std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  fmt::print("listening on {}\n", port);
  std::fflush(stdout);
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  int received = 0;
  sigwait(&signals, &received);
  server->Shutdown(std::chrono::system_clock::now() + std::chrono::seconds(1));
}

// The client --------------------------------------------------------------------------------------------------------

void expect(bool holds, const std::string& what) {
  if (!holds) throw std::runtime_error("expected " + what);
}
void expect(const Status& status, StatusCode code = StatusCode::OK) {
  expect(status.error_code() == code, fmt::format("code {}, got {} ({})", static_cast<int>(code),
                                                  static_cast<int>(status.error_code()), status.error_message()));
}

SimpleRequest simple_request(int size, int response_size) {
  SimpleRequest request;
  request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size), '\0'));
  request.set_response_size(response_size);
  return request;
}

StreamingOutputCallRequest output_request(int size, const std::vector<int>& response_sizes) {
  StreamingOutputCallRequest request;
  request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size), '\0'));
  for (const int response_size : response_sizes) request.add_response_parameters()->set_size(response_size);
  return request;
}

struct Case {
  const char* name;
  std::function<void(TestService::Stub& stub, ClientContext& context)> run;
};

void large_unary(TestService::Stub& stub, ClientContext& context) {
  SimpleResponse response;
  SimpleRequest request = simple_request(271828, 314159);
  request.mutable_response_compressed()->set_value(context.compression_algorithm() != GRPC_COMPRESS_NONE);
  expect(stub.UnaryCall(&context, request, &response));
  expect(response.payload().body().size() == 314159, "314159 bytes");
}

void client_streaming(TestService::Stub& stub, ClientContext& context) {
  StreamingInputCallResponse response;
  const auto writer = stub.StreamingInputCall(&context, &response);
  for (const int size : kRequestSizes) {
    StreamingInputCallRequest request;
    request.mutable_payload()->set_body(std::string(static_cast<std::size_t>(size), '\0'));
    expect(writer->Write(request), "a stream that takes requests");
  }
  writer->WritesDone();
  expect(writer->Finish());
  expect(response.aggregated_payload_size() == 74922, "a sum of 74922 bytes");
}

void server_streaming(TestService::Stub& stub, ClientContext& context) {
  const auto reader =
      stub.StreamingOutputCall(&context, output_request(0, {kResponseSizes.begin(), kResponseSizes.end()}));
  StreamingOutputCallResponse response;
  std::size_t count = 0;
  while (reader->Read(&response)) {
    expect(static_cast<int>(response.payload().body().size()) == kResponseSizes.at(count++), "the sizes asked for");
  }
  expect(reader->Finish());
  expect(count == kResponseSizes.size(), "four responses");
}

void ping_pong(TestService::Stub& stub, ClientContext& context) {
  const auto stream = stub.FullDuplexCall(&context);
  StreamingOutputCallResponse response;
  for (std::size_t i = 0; i < kRequestSizes.size(); ++i) {
    expect(stream->Write(output_request(kRequestSizes[i], {kResponseSizes[i]})), "a stream that takes requests");
    expect(stream->Read(&response) && static_cast<int>(response.payload().body().size()) == kResponseSizes[i],
           "the size asked for");
  }
  stream->WritesDone();
  expect(!stream->Read(&response), "the end of the stream");
  expect(stream->Finish());
}

void status_of(TestService::Stub& stub, ClientContext& context, const std::string& message) {
  SimpleRequest request;
  request.mutable_response_status()->set_code(StatusCode::UNKNOWN);
  request.mutable_response_status()->set_message(message);
  SimpleResponse response;
  const Status status = stub.UnaryCall(&context, request, &response);
  expect(status, StatusCode::UNKNOWN);
  expect(status.error_message() == message, "the message of the status");
}

void custom_metadata(TestService::Stub& stub, ClientContext& context) {
  context.AddMetadata(kInitialKey, "test_initial_metadata_value");
  context.AddMetadata(kTrailingKey, "\x0a\x0b\x0a\x0b\x0a\x0b");
  ping_pong(stub, context);
  expect(value_of(context.GetServerInitialMetadata(), kInitialKey) == "test_initial_metadata_value", "the header");
  expect(value_of(context.GetServerTrailingMetadata(), kTrailingKey) == "\x0a\x0b\x0a\x0b\x0a\x0b", "the trailer");
}

void cancel(TestService::Stub& stub, ClientContext& context, bool after_response) {
  const auto stream = stub.FullDuplexCall(&context);
  StreamingOutputCallResponse response;
  if (after_response) {
    expect(stream->Write(output_request(27182, {31415})) && stream->Read(&response), "a response");
  }
  context.TryCancel();
  expect(stream->Finish(), StatusCode::CANCELLED);
}

void timeout_on_sleeping_server(TestService::Stub& stub, ClientContext& context) {
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::milliseconds(1));
  const auto stream = stub.FullDuplexCall(&context);
  stream->Write(output_request(27182, {}));
  expect(stream->Finish(), StatusCode::DEADLINE_EXCEEDED);
}

const std::vector<Case>& cases() {
  static const std::vector<Case> kCases{
      {"empty_unary",
       [](TestService::Stub& stub, ClientContext& context) {
         Empty response;
         expect(stub.EmptyCall(&context, Empty(), &response));
       }},
      {"large_unary", large_unary},
      {"client_streaming", client_streaming},
      {"server_streaming", server_streaming},
      {"ping_pong", ping_pong},
      {"empty_stream",
       [](TestService::Stub& stub, ClientContext& context) {
         const auto stream = stub.FullDuplexCall(&context);
         stream->WritesDone();
         expect(stream->Finish());
       }},
      {"compressed_unary",
       [](TestService::Stub& stub, ClientContext& context) {
         context.set_compression_algorithm(GRPC_COMPRESS_GZIP);
         large_unary(stub, context);
       }},
      {"compressed_streaming",
       [](TestService::Stub& stub, ClientContext& context) {
         context.set_compression_algorithm(GRPC_COMPRESS_DEFLATE);
         ping_pong(stub, context);
       }},
      {"timeout_on_sleeping_server", timeout_on_sleeping_server},
      {"cancel_after_begin",
       [](TestService::Stub& stub, ClientContext& context) { cancel(stub, context, /*after_response=*/false); }},
      {"cancel_after_first_response",
       [](TestService::Stub& stub, ClientContext& context) { cancel(stub, context, /*after_response=*/true); }},
      {"status_code_and_message",
       [](TestService::Stub& stub, ClientContext& context) { status_of(stub, context, "test status message"); }},
      {"special_status_message",
       [](TestService::Stub& stub, ClientContext& context) {
         status_of(stub, context, "\t\ntest with whitespace\r\nand Unicode BMP \u263a and non-BMP \U0001F608\t\n");
       }},
      {"custom_metadata", custom_metadata},
      {"unimplemented_method",
       [](TestService::Stub& stub, ClientContext& context) {
         Empty response;
         expect(stub.UnimplementedCall(&context, Empty(), &response), StatusCode::UNIMPLEMENTED);
       }},
  };
  return kCases;
}

int call(const std::string& target, const std::string& authority) {
  std::shared_ptr<grpc::ChannelCredentials> credentials = grpc::InsecureChannelCredentials();
  if (!authority.empty()) credentials = grpc::SslCredentials({.pem_root_certs = text_of(authority)});
  const auto stub = TestService::NewStub(grpc::CreateChannel(target, credentials));
  int failed = 0;
  for (const Case& one : cases()) {
    ClientContext context;
    context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(20));
    try {
      one.run(*stub, context);
      fmt::print("{}: ok\n", one.name);
    } catch (const std::exception& error) {
      fmt::print("{}: {}\n", one.name, error.what());
      ++failed;
    }
  }
  return failed == 0 ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {
  // sigwait requires the signals to be blocked in all threads.
  sigset_t signals;
  sigemptyset(&signals);
  sigaddset(&signals, SIGTERM);
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.empty()) return 2;
  if (arguments[0] == "client") return call("127.0.0.1:" + arguments.at(1), argc > 3 ? arguments[2] : "");
  serve({arguments.begin() + 1, arguments.end()});
  return 0;
}
