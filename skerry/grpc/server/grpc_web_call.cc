// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/grpc_web_call.h"

#include "skerry/base/encoding.h"

namespace skerry::grpc {
namespace {

constexpr std::size_t kQuad = 4;
/// The flag of the frame that has the trailers.
constexpr char kTrailersFlag = '\x80';

Error not_base64() { return Error::internal("the request body is not valid base64"); }

}  // namespace

Result<std::string> Base64Reader::feed(std::string_view text) {
  rest_ += text;
  const std::string_view quads = std::string_view(rest_).substr(0, rest_.size() / kQuad * kQuad);
  std::string bytes;
  for (std::size_t at = 0; at < quads.size();) {
    // Each decoding step must stop after padding.
    const std::size_t padding = quads.find('=', at);
    const std::size_t end = padding == std::string_view::npos ? quads.size() : (padding / kQuad + 1) * kQuad;
    const std::optional<std::string> part = base64_decode(quads.substr(at, end - at));
    if (!part) return fail(not_base64());
    bytes += *part;
    at = end;
  }
  rest_.erase(0, quads.size());
  return bytes;
}

Result<> Base64Reader::finish() const {
  if (!rest_.empty()) return fail(not_base64());
  return {};
}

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
  std::string block;
  for (const auto [name, value] : final_trailers(outcome)) {
    block.append(name).append(": ").append(value).append("\r\n");
  }
  std::string frame;
  append_frame(frame, false, block);
  frame.front() = kTrailersFlag;
  return as_sent(std::move(frame));
}

std::string GrpcWebCall::as_sent(std::string bytes) const {
  return type_.protocol == Protocol::kGrpcWebText ? base64_encode(bytes) : std::move(bytes);
}

}  // namespace skerry::grpc
