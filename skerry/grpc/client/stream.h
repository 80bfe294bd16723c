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

/// One call attempt and its outcome.
struct CallAttempt {
  telemetry::SpanContext span;
  /// Null if the service config has no entry for the method.
  const MethodConfig* rules = nullptr;
  int number = 1;
  /// No retry is possible: the response has started, or streamed requests have been consumed.
  bool is_last = false;
  /// `grpc-retry-pushback-ms` of the failure.
  std::optional<std::string> pushback = std::nullopt;
};

/// A read-only stream of response messages.
class ResponseStream final : public MessageStream {
 public:
  ResponseStream(std::size_t message_bytes_max, Compression encoding, http::Body& body)
      : MessageStream(message_bytes_max, encoding), body_(body) {}
  Task<> write_frame(std::string frame) override;

 private:
  Task<std::optional<std::string>> read_chunk() override { return body_.read(); }
  http::Body& body_;
};

/// Fails if the response is not valid gRPC: wrong status or content type, or an unknown encoding.
Result<Compression> check_response(const http::ResponseHead& head);

/// Reads the whole response into `call.arguments.response` if the method has one, else into `call.responses`. Fails
/// with the status in the trailers. Pointer and reference arguments must outlive the task.
Task<> read_response(ClientCall& call, CallAttempt& attempt, const http::ResponseHead* head, http::Body& body,
                     std::size_t message_bytes_max);

}  // namespace skerry::grpc
