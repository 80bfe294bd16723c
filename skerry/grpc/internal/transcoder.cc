// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/internal/transcoder.h"

#include <algorithm>

#include "skerry/async/timeout.h"
#include "skerry/grpc/transcoding/remote_schema.h"
#include "skerry/grpc/transcoding/upstream_call.h"
#include "skerry/http/http_error.h"
#include "skerry/http/media_type.h"

namespace skerry::grpc {
namespace {

/// The proxy and the server enforce grpc-timeout themselves. Cancelling the call at the same moment would hide from the
/// proxy that the server was too slow.
constexpr std::chrono::seconds kTranscodedCallGrace{1};

/// A call with the schema that it refers to. Both bodies share it, because either may outlive the other.
struct TranscodedCall {
  std::shared_ptr<const RemoteSchema> schema;
  std::unique_ptr<JsonCall> json;
};

/// A JSON request body as gRPC frames.
class RequestFrames final : public http::BodyReader {
 public:
  RequestFrames(std::shared_ptr<TranscodedCall> call, http::Body body)
      : call_(std::move(call)), body_(std::move(body)) {}

  Task<std::optional<std::string>> read() override {
    JsonCall& json = *call_->json;
    while (!ended_) {
      std::optional<std::string> chunk = co_await body_.read();
      ended_ = !chunk;
      Result<std::string> frames = chunk ? json.decode(*std::move(chunk)) : json.decode_end();
      // An explicit status tells a proxy that the client is at fault, not the server.
      if (!frames) co_return http::with_status(frames.error(), http::status_of(frames.error()));
      body_.set_kept_bytes(json.undecoded_bytes());
      if (!frames->empty()) co_return *std::move(frames);
    }
    co_return std::nullopt;
  }
  http::Headers& trailers() override { return trailers_; }

 private:
  const std::shared_ptr<TranscodedCall> call_;
  http::Body body_;
  http::Headers trailers_;
  bool ended_ = false;
};

Result<std::string> encode_message(JsonCall& json, std::string_view message, http::ResponseHead* head) {
  std::string frame;
  append_frame(frame, false, message);
  Result<std::string> text = json.encode(std::move(frame), head);
  if (!text) return fail(http::http_error(502, "the service's response is invalid: {}", text.error().message()));
  return text;
}

/// A stream of gRPC responses as a JSON array, which starts with `first`.
class ResponseArray final : public http::BodyReader {
 public:
  ResponseArray(std::shared_ptr<TranscodedCall> call, UpstreamCall upstream, std::string first)
      : call_(std::move(call)), upstream_(std::move(upstream)), first_(std::move(first)) {}

  Task<std::optional<std::string>> read() override {
    if (!first_.empty()) co_return std::exchange(first_, {});
    if (ended_) co_return std::nullopt;
    const std::optional<std::string> message = co_await upstream_.read();
    if (message) co_return co_await encode_message(*call_->json, *message, nullptr);
    ended_ = true;
    write_metadata(trailers_, read_metadata(upstream_.trailers()));
    co_return co_await call_->json->encode_end({}, nullptr, trailers_);
  }
  http::Headers& trailers() override { return trailers_; }

 private:
  const std::shared_ptr<TranscodedCall> call_;
  UpstreamCall upstream_;
  std::string first_;
  http::Headers trailers_;
  bool ended_ = false;
};

Task<std::optional<std::string>> read_only_message(UpstreamCall* upstream) {
  std::optional<std::string> message = co_await upstream->read();
  if (message) {
    const std::optional<std::string> second = co_await upstream->read();
    if (!second) co_return std::move(message);
  }
  co_return http::http_error(502, "the service did not send exactly one response message");
}

Task<http::Response> call_upstream(std::shared_ptr<TranscodedCall> call, http::Handler handler, http::Headers headers,
                                   http::Body frames) {
  JsonCall& json = *call->json;
  const Method& method = json.method();
  UpstreamCall upstream =
      co_await UpstreamCall::start(&handler, std::string(method.path), std::move(headers), std::move(frames));
  const bool streams = method.kind == MethodKind::kServerStream || method.kind == MethodKind::kBidirectional;
  // The HTTP status depends on whether the call fails before its first message.
  Task<std::optional<std::string>> reading = streams ? upstream.read() : read_only_message(&upstream);
  const Result<std::optional<std::string>> first = co_await std::move(reading).result();
  http::Response response = first ? http::Response(200) : http::error_response(first.error());
  write_metadata(response.headers, read_metadata(upstream.headers()));
  if (first) {
    // Inside co_await, GCC makes the temporaries of both arms of a condition.
    auto encoded =
        *first ? encode_message(json, **first, &response) : json.encode_end({}, &response, response.trailers);
    std::string text = co_await std::move(encoded);
    if (streams && *first) {
      response.body = http::Body(std::make_unique<ResponseArray>(call, std::move(upstream), std::move(text)));
      co_return std::move(response);
    }
    response.body = std::move(text);
  }
  write_metadata(response.headers, read_metadata(upstream.trailers()));
  co_return std::move(response);
}

}  // namespace

Task<Transcoder> Transcoder::load(http::Handler upstream) {
  co_return Transcoder(co_await RemoteSchema::fetch(std::move(upstream)));
}

std::size_t Transcoder::method_count() const { return schema_->method_count(); }

Task<http::Response> Transcoder::handle(http::Request request, http::Handler upstream,
                                        std::chrono::nanoseconds timeout) const {
  const auto call = std::make_shared<TranscodedCall>(schema_, nullptr);
  http::Headers headers = request.headers;
  if (const MethodDefinition* definition = schema_->find(request.path())) {
    if (request.method != "POST") co_return http::method_not_allowed(request, {"POST"});
    if (!http::is_json(http::media_type_of(headers))) {
      co_await http::http_error(415, "unsupported content-type; use application/json or gRPC");
    }
    call->json = std::make_unique<JsonCall>(*definition, request, ServerOptions());
  } else {
    const auto match = schema_->rest().find(request.method, request.path());
    if (match.outcome == http::RouteOutcome::kMethodNotAllowed)
      co_return http::method_not_allowed(request, match.allow);
    const RestTarget* target = match.value != nullptr ? match.value->find(request.path()) : nullptr;
    if (target == nullptr) co_return http::not_found(request);
    call->json = std::make_unique<RestCall>(*target->entry.definition, target->binding, request, ServerOptions());
  }
  const RequestInfo& info = call->json->info();
  if (info.problem) co_return *info.problem;
  const MethodKind kind = call->json->method().kind;
  const bool is_whole = request.body.is_complete() || kind == MethodKind::kUnary || kind == MethodKind::kServerStream;
  http::Body frames(std::make_unique<RequestFrames>(call, std::move(request.body)));
  if (is_whole) frames = co_await frames.read_all(kReceiveMessageBytesMax + kMessagePrefixBytes);
  if (kind != MethodKind::kUnary) {
    co_return co_await call_upstream(call, std::move(upstream), std::move(headers), std::move(frames));
  }
  timeout = std::min(timeout, info.timeout.value_or(timeout));
  co_await headers.set("grpc-timeout", format_timeout(timeout));
  co_return co_await with_timeout(timeout + kTranscodedCallGrace,
                                  call_upstream(call, std::move(upstream), std::move(headers), std::move(frames)));
}

}  // namespace skerry::grpc
