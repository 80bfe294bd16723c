// SPDX-License-Identifier: Apache-2.0
//
// The Connect protocol (https://connectrpc.com/docs/protocol). A unary call is an ordinary POST of one message, or a
// GET for methods without side effects, and fails with an HTTP status and a JSON error. Streams use frames, and the
// last frame carries the status as JSON.
#pragma once

#include <string>

#include "skerry/grpc/content_type.h"
#include "skerry/grpc/server/call.h"
#include "skerry/grpc/wire/frame_format.h"

namespace skerry::grpc {

/// The header that identifies a Connect client.
inline constexpr std::string_view kConnectVersionField = "connect-protocol-version";

class ConnectUnaryCall final : public HttpServerCall {
 public:
  ConnectUnaryCall(const MethodDefinition& definition, ContentType type, http::Request& request,
                   const ServerOptions& options);

  Result<std::string> decode(std::string piece) override;
  std::size_t undecoded_bytes() const override { return request_.size(); }
  Result<std::string> decode_end() override;
  Result<std::string> encode(std::string frame, http::ResponseHead* head) override;
  Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) override;

 private:
  const MethodDefinition& definition_;
  const ContentType type_;
  MessageBody request_;
};

class ConnectStreamCall final : public HttpServerCall {
 public:
  ConnectStreamCall(const MethodDefinition& definition, ContentType type, http::Request& request,
                    const ServerOptions& options);

  Result<std::string> decode(std::string piece) override { return format_.read(std::move(piece)); }
  std::size_t undecoded_bytes() const override { return format_.buffered_bytes(); }
  Result<std::string> decode_end() override;
  Result<std::string> encode(std::string frame, http::ResponseHead* head) override;
  Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) override;

 private:
  const ContentType type_;
  FrameFormat format_;
};

/// Converts a unary GET request, whose message is in the query, to the equivalent POST. INVALID_ARGUMENT if the
/// `encoding` or `message` parameter is missing or malformed.
Result<> make_post(http::Request& request);

}  // namespace skerry::grpc
