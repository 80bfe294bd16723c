// SPDX-License-Identifier: Apache-2.0
//
// The service specified by the gRPC interoperability tests, for third-party clients to call.
#pragma once

#include "interop.skerry.h"

namespace skerry::conformance {

class InteropService final : public ::grpc::testing::TestService {
 public:
  using Empty = ::grpc::testing::Empty;
  using SimpleRequest = ::grpc::testing::SimpleRequest;
  using SimpleResponse = ::grpc::testing::SimpleResponse;
  using InputRequest = ::grpc::testing::StreamingInputCallRequest;
  using InputResponse = ::grpc::testing::StreamingInputCallResponse;
  using OutputRequest = ::grpc::testing::StreamingOutputCallRequest;
  using OutputResponse = ::grpc::testing::StreamingOutputCallResponse;

  Task<Empty> EmptyCall(Empty request) override;
  Task<SimpleResponse> UnaryCall(SimpleRequest request) override;
  Task<> StreamingOutputCall(OutputRequest request, grpc::Sender<OutputResponse> responses) override;
  Task<InputResponse> StreamingInputCall(grpc::Receiver<InputRequest> requests) override;
  Task<> FullDuplexCall(grpc::Receiver<OutputRequest> requests, grpc::Sender<OutputResponse> responses) override;
  Task<> HalfDuplexCall(grpc::Receiver<OutputRequest> requests, grpc::Sender<OutputResponse> responses) override;
};

}  // namespace skerry::conformance
