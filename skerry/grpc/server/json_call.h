// SPDX-License-Identifier: Apache-2.0
//
// A plain JSON call. Bodies use the protobuf JSON mapping, and a stream is an array. Errors use the HTTP status and the
// format of http::error_response. If a stream fails after its first message, the body is truncated.
#pragma once

#include <string>

#include "skerry/grpc/definition.h"
#include "skerry/grpc/server/call.h"
#include "skerry/grpc/wire/json_array.h"

namespace skerry::grpc {

class JsonCall : public HttpServerCall {
 public:
  JsonCall(const MethodDefinition& definition, http::Request& request, const ServerOptions& options);

  Result<std::string> decode(std::string piece) override;
  std::size_t undecoded_bytes() const override { return request_.size() + requests_.buffered_bytes(); }
  Result<std::string> decode_end() override;
  Result<std::string> encode(std::string frame, http::ResponseHead* head) override;
  Result<std::string> encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) override;

 protected:
  /// A serialised response message.
  struct Text {
    std::string text;
    std::string content_type = "application/json";
  };
  /// Converts a request or an array element to a frame.
  virtual Result<std::string> request_frame(std::string_view text) const;
  virtual Result<Text> response_text(std::string_view frame) const;
  const MethodDefinition& definition() const { return definition_; }

 private:
  const MethodDefinition& definition_;
  MessageBody request_;
  JsonArrayReader requests_;
};

}  // namespace skerry::grpc
