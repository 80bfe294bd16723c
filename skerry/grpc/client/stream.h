// SPDX-License-Identifier: Apache-2.0
//
// Reads the response of an HTTP/2 call, either from a response body or from an exchange whose request is still being
// written.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "skerry/grpc/channel.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/service_config.h"
#include "skerry/http/client.h"
#include "skerry/telemetry/span_context.h"

namespace skerry::grpc {

/// One attempt at a call, and what it has come to.
struct CallAttempt {
  telemetry::SpanContext span;
  /// Null where the service config says nothing of the method.
  const MethodConfig* rules = nullptr;
  int number = 1;
  /// The server has begun to answer, or requests of a stream are gone: there can be no further attempt.
  bool is_last = false;
  /// `grpc-retry-pushback-ms` of the failure.
  std::optional<std::string> pushback = std::nullopt;
};

/// The messages of a response. Nothing is written through it.
class ResponseStream final : public MessageStream {
 public:
  ResponseStream(std::size_t message_bytes_max, Compression encoding, http::Body& body)
      : MessageStream(message_bytes_max, encoding), body_(body) {}
  Task<> write_frame(std::string frame) override;

 private:
  Task<std::optional<std::string>> read_chunk() override { return body_.read(); }
  http::Body& body_;
};

/// Why a response is not gRPC's: another status or content type, an unknown encoding. Nothing when it is fine.
Result<Compression> check_response(const http::ResponseHead& head);

/// Reads a response to its end: into `call.arguments.response` where the method has one, else into `call.responses`.
/// Fails with the outcome that its trailers state. What is pointed and referred to outlives the task.
Task<> read_response(ClientCall& call, CallAttempt& attempt, const http::ResponseHead* head, http::Body& body,
                     std::size_t message_bytes_max);

}  // namespace skerry::grpc
