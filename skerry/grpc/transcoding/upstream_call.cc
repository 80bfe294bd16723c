// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/transcoding/upstream_call.h"

#include <utility>

#include "skerry/grpc/content_type.h"
#include "skerry/grpc/internal/message_stream.h"
#include "skerry/grpc/wire/http_call.h"
#include "skerry/http/http_error.h"

namespace skerry::grpc {
namespace {

Error invalid_upstream_response(const Error& cause) {
  return http::http_error(502, "the service sent an invalid gRPC response: {}", cause.message());
}

}  // namespace

UpstreamCall::UpstreamCall(http::Response response) : response_(std::move(response)) {}

Task<UpstreamCall> UpstreamCall::start(const http::Handler* upstream, std::string path, http::Headers headers,
                                       http::Body frames) {
  for (const std::string_view name : {"accept", "accept-encoding", "content-encoding", "content-length", "content-type",
                                      "grpc-accept-encoding", "grpc-encoding", "te", "upgrade"}) {
    headers.remove(name);
  }
  headers.add_validated("content-type", kGrpcContentType);
  headers.add_validated("grpc-accept-encoding", kAcceptEncoding);
  headers.add_validated("te", "trailers");
  http::Request request({.method = "POST", .target = std::move(path), .headers = std::move(headers)},
                        std::move(frames));
  http::Response response = co_await (*upstream)(std::move(request));
  if (parse_content_type(response.headers.get("content-type").value_or("")).protocol != Protocol::kGrpc) {
    co_await http::http_error(502, "the service responded with HTTP status {} instead of gRPC", response.status);
  }
  co_return UpstreamCall(std::move(response));
}

Task<std::optional<std::string>> UpstreamCall::read() {
  while (true) {
    const Result<std::optional<Frame>> frame = deframer_.next();
    if (!frame) co_return invalid_upstream_response(frame.error());
    if (*frame) {
      const Compression encoding =
          compression_from_name(headers().get("grpc-encoding").value_or("")).value_or(Compression::kIdentity);
      std::string storage;
      const Result<std::string_view> message = frame_message(**frame, encoding, kReceiveMessageBytesMax, storage);
      if (!message) co_return invalid_upstream_response(message.error());
      co_return std::string(*message);
    }
    std::optional<std::string> chunk = co_await response_.body.read();
    if (!chunk) break;
    deframer_.feed(*std::move(chunk));
  }
  co_await read_outcome(response_.status, headers(), trailers());
  if (const Result<> whole = deframer_.finish(); !whole) co_return invalid_upstream_response(whole.error());
  co_return std::nullopt;
}

const http::Headers& UpstreamCall::trailers() const {
  return response_.trailers.empty() ? response_.body.trailers() : response_.trailers;
}

}  // namespace skerry::grpc
