// SPDX-License-Identifier: Apache-2.0
//
// gRPC-Web (PROTOCOL-WEB). Browsers cannot read HTTP trailers, so the trailers are sent as the last frame of the body.
// In text mode, the whole body is base64-encoded. Works with every HTTP version.
#pragma once

#include <string>
#include <string_view>

#include "skerry/grpc/content_type.h"
#include "skerry/grpc/internal/web_encoding.h"
#include "skerry/grpc/server/call.h"
#include "skerry/grpc/wire/frame_format.h"

namespace skerry::grpc {

class GrpcWebCall final : public HttpServerCall {
 public:
  GrpcWebCall(const MethodDefinition& definition, ContentType type, http::Request& request,
              const ServerOptions& options);

  Result<std::string> decode(std::string piece) override;
  std::size_t undecoded_bytes() const override { return format_.buffered_bytes(); }
  Result<std::string> decode_end() override;
  Result<std::string> encode(std::string frame, http::ResponseHead* head) override;
  Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) override;

 private:
  std::string as_sent(std::string bytes) const;

  const ContentType type_;
  Base64Reader text_;
  FrameFormat format_;
};

}  // namespace skerry::grpc
