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

/// A body holding one unframed message, buffered up to the limit until complete.
class MessageBody {
 public:
  explicit MessageBody(std::size_t bytes_max) : bytes_max_(bytes_max) {}
  /// Fails with RESOURCE_EXHAUSTED (HTTP 413) above the limit.
  Result<> add(std::string piece);
  /// Returns the whole body, on the first call only.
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
  /// The compression to use for responses, if the client accepts it.
  Compression accepted_compression() const;

  /// Decodes the next request body chunk into frames; empty until one is complete. More frames may be pending: pass an
  /// empty chunk to get them.
  virtual Result<std::string> decode(std::string piece) { return piece; }
  /// Bytes buffered for incomplete messages.
  virtual std::size_t undecoded_bytes() const { return 0; }
  /// Returns the frames completed by the end of the body. Later calls return none.
  virtual Result<std::string> decode_end() { return std::string(); }
  /// Encodes an uncompressed response frame as a body chunk. `head` is the response head to add to for the first
  /// message, and null afterwards. Has no effect on failure.
  virtual Result<std::string> encode(std::string frame, http::ResponseHead* head) = 0;
  /// Encodes the outcome as the last body chunk and trailers. `head` is null if a message was sent. Fails if the body
  /// cannot express the call's failure; the body must then be aborted.
  virtual Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head,
                                         http::Headers& trailers) = 0;

 protected:
  const http::Headers& request_headers() const { return headers_; }
  /// Adds the content type, the method's headers and the encoding of subsequent messages to `head`.
  void begin(http::ResponseHead& head, std::string_view content_type);
  /// The trailers of gRPC for the outcome.
  http::Headers final_trailers(const Result<>& outcome) const;
  /// Encodes an uncompressed frame for sending.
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

/// Native gRPC (PROTOCOL-HTTP2): frames pass through unchanged and the status goes in the trailers.
class GrpcCall final : public HttpServerCall {
 public:
  using HttpServerCall::HttpServerCall;
  Result<std::string> encode(std::string frame, http::ResponseHead* head) override;
  Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) override;
};

}  // namespace skerry::grpc
