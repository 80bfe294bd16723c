// SPDX-License-Identifier: Apache-2.0
//
// The server side of a call over HTTP. The protocols differ only in how they encode messages and status in the request
// and response bodies. Each has a class that converts to and from gRPC frames of protobuf messages (framing.h). The
// code that runs the method, with its limits, deadline, cancellation, interceptors and telemetry, sees only frames.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/grpc/call.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/server.h"
#include "skerry/grpc/wire/http_call.h"
#include "skerry/http/message.h"

namespace skerry::grpc {

/// A body that is one message without a frame: kept up to the limit until all of it is there.
class MessageBody {
 public:
  explicit MessageBody(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  /// RESOURCE_EXHAUSTED, answered with 413, past the limit.
  Result<> add(std::string piece);
  /// The whole, once.
  std::optional<std::string> take();
  std::size_t size() const { return bytes_ ? bytes_->size() : 0; }

 private:
  std::size_t bytes_max_;
  std::optional<std::string> bytes_ = std::string();
};

class HttpServerCall : public ServerCall {
 public:
  /// Takes headers and connection out of the request.
  HttpServerCall(Method method, http::Request& request, const ServerOptions& options,
                 const CallFields& fields = kGrpcFields);

  std::string_view peer() const override {
    return connection_ ? std::string_view(connection_->peer) : std::string_view("unknown");
  }
  const net::TlsIdentity* peer_identity() const override;
  telemetry::SpanContext remote_span() const override { return info_.remote_span(); }
  std::string_view remote_baggage() const override { return info_.baggage; }
  const RequestInfo& info() const { return info_; }
  /// The limit for each request message.
  std::size_t message_bytes_max() const { return message_bytes_max_; }
  /// What the responses are to be compressed with, if the client accepts that.
  Compression accepted_compression() const;

  /// The next piece of the request's body as frames; empty while none is whole. There may be more in it: an empty piece
  /// asks for them.
  virtual Result<std::string> decode(std::string piece) { return piece; }
  /// What is kept of pieces until their messages are whole.
  virtual std::size_t undecoded_bytes() const { return 0; }
  /// The frames that the end of the body completes. More calls give none.
  virtual Result<std::string> decode_end() { return std::string(); }
  /// A response message, given as an uncompressed frame, as a piece of the body. `head` is the response's, to be added
  /// to, for the first message, and null after it. What fails has changed nothing.
  virtual Result<std::string> encode(std::string frame, http::ResponseHead* head) = 0;
  /// The outcome as the last piece of the body and as trailers. `head` is null if there was a message. Where the body
  /// cannot say that the call failed, this fails, and the body is to be cut off.
  virtual Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head,
                                         http::Headers& trailers) = 0;

 protected:
  const http::Headers& request_headers() const { return headers_; }
  /// Adds to the head its content type, the method's headers, and how the messages are compressed from now on.
  void begin(http::ResponseHead& head, std::string_view content_type);
  /// The trailers of gRPC for the outcome.
  http::Headers final_trailers(const Result<>& outcome) const;
  /// An uncompressed frame as it is sent.
  std::string sent_frame(std::string frame) const { return encode_frame(std::move(frame), sent_compression_); }

 private:
  Metadata received_metadata() const override { return read_metadata(headers_); }

  const CallFields& fields_;
  const std::size_t message_bytes_max_;
  const http::Headers headers_;
  const RequestInfo info_;
  const std::shared_ptr<const http::ConnectionInfo> connection_;
  Compression sent_compression_ = Compression::kIdentity;
};

/// gRPC itself (PROTOCOL-HTTP2): frames as they are, the outcome in the trailers.
class GrpcCall final : public HttpServerCall {
 public:
  using HttpServerCall::HttpServerCall;
  Result<std::string> encode(std::string frame, http::ResponseHead* head) override;
  Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) override;
};

}  // namespace skerry::grpc
