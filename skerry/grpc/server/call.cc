// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/server/call.h"

#include "skerry/http/limit.h"
#include "skerry/net/tls.h"

namespace skerry::grpc {

Result<> MessageBody::add(std::string piece) {
  if (piece.empty()) return {};
  if (piece.size() > bytes_max_ - bytes_->size()) {
    return fail(http::limit_error(kMessageLimit, 413, "the message is larger than the limit of {} bytes", bytes_max_));
  }
  if (bytes_->empty()) {
    bytes_ = std::move(piece);
  } else {
    *bytes_ += piece;
  }
  return {};
}

std::optional<std::string> MessageBody::take() { return std::exchange(bytes_, std::nullopt); }

HttpServerCall::HttpServerCall(Method method, http::Request& request, const ServerOptions& options,
                               const CallFields& fields)
    : ServerCall(method),
      fields_(fields),
      message_bytes_max_(options.receive_message_bytes_max),
      headers_(std::move(request.headers)),
      info_(read_request_info(headers_, fields)),
      connection_(std::move(request.connection)) {
  compress_responses(options.compression);
}

const net::TlsIdentity* HttpServerCall::peer_identity() const {
  if (!connection_ || !connection_->tls || !connection_->tls->peer) return nullptr;
  return &*connection_->tls->peer;
}

Compression HttpServerCall::accepted_compression() const {
  const Compression wanted = response_compression();
  return accepts_compression(info_.accept_encoding, wanted) ? wanted : Compression::kIdentity;
}

void HttpServerCall::begin(http::ResponseHead& head, std::string_view content_type) {
  sent_compression_ = accepted_compression();
  head.headers.add_validated("content-type", content_type);
  if (sent_compression_ != Compression::kIdentity) {
    head.headers.add_validated(fields_.encoding, compression_name(sent_compression_));
  }
  write_metadata(head.headers, headers());
}

http::Headers HttpServerCall::final_trailers(const Result<>& outcome) const {
  if (!outcome) http::count_limit_of(outcome.error());
  return response_trailers(outcome, trailers());
}

Result<std::string> GrpcCall::encode(std::string frame, http::ResponseHead* head) {
  if (head != nullptr) begin(*head, kGrpcContentType);
  return sent_frame(std::move(frame));
}

Result<std::string> GrpcCall::encode_end(const Result<>& outcome, http::ResponseHead* head, http::Headers& trailers) {
  trailers = final_trailers(outcome);
  if (head == nullptr) return std::string();
  if (outcome || !headers().empty()) {
    begin(*head, kGrpcContentType);
    return std::string();
  }
  // "Trailers-Only": the client has seen no part of a response, so it may retry.
  head->headers.add_validated("content-type", kGrpcContentType);
  for (const auto [name, value] : std::exchange(trailers, {})) head->headers.add_validated(name, value);
  return std::string();
}

}  // namespace skerry::grpc
