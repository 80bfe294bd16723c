// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/grpc_web_call.h"

#include "skerry/base/encoding.h"

namespace skerry::grpc {

GrpcWebCall::GrpcWebCall(const MethodDefinition& definition, ContentType type, http::Request& request,
                         const ServerOptions& options)
    : HttpServerCall(definition.method, request, options),
      type_(type),
      format_(definition, type.format, info().encoding, message_bytes_max()) {}

Result<std::string> GrpcWebCall::decode(std::string piece) {
  return type_.protocol == Protocol::kGrpcWebText ? text_.feed(piece) : format_.read(std::move(piece));
}

Result<std::string> GrpcWebCall::decode_end() {
  Result<> whole = text_.finish();
  if (whole) whole = format_.finish();
  if (!whole) return fail(std::move(whole));
  return std::string();
}

Result<std::string> GrpcWebCall::encode(std::string frame, http::ResponseHead* head) {
  Result<std::string> written = format_.write(std::move(frame));
  if (!written) return written;
  if (head != nullptr) begin(*head, content_type_name(type_));
  return as_sent(sent_frame(*std::move(written)));
}

Result<std::string> GrpcWebCall::encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers&) {
  if (head != nullptr) begin(*head, content_type_name(type_));
  return as_sent(web_trailer_frame(final_trailers(outcome)));
}

std::string GrpcWebCall::as_sent(std::string bytes) const {
  return type_.protocol == Protocol::kGrpcWebText ? base64_encode(bytes) : std::move(bytes);
}

}  // namespace skerry::grpc
