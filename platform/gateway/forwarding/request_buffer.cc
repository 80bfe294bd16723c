// SPDX-License-Identifier: Apache-2.0
//
// Waits for a request's body before the upstream is called. Many application servers ignore a body without a length,
// and a slow upload would hold one of their few workers.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {
namespace {

/// The largest body that nginx accepts by default.
constexpr ByteSize kWebRequestBuffer{1 << 20};

struct RequestBufferKeys {
  std::optional<ByteSize> size;

  void declare(Fields& fields) {
    fields.add("request_buffer", size,
               "A body up to this size is read first, and sent with its length. The default is `1MiB` for a `url` with "
               "HTTP/1.1, and otherwise `0`. A larger body is streamed. Raise it for a server that ignores chunked "
               "bodies, as Django does.");
  }
};

/// What was read of a body that has turned out too large, and then its rest.
class ResumedBody final : public http::BodyReader {
 public:
  ResumedBody(std::string start, http::Body rest) : start_(std::move(start)), rest_(std::move(rest)) {}

  Task<std::optional<std::string>> read() override {
    if (!start_.empty()) {
      rest_.set_kept_bytes(0);
      co_return std::exchange(start_, {});
    }
    std::optional<std::string> chunk = co_await rest_.read();
    if (!chunk && !rest_.trailers().empty()) trailers_ = rest_.take_trailers();
    co_return std::move(chunk);
  }
  http::Headers& trailers() override { return trailers_; }
  void set_kept_bytes(std::size_t bytes) override { rest_.set_kept_bytes(bytes); }

 private:
  std::string start_;
  http::Body rest_;
  http::Headers trailers_;
};

class RequestBufferStage final : public Stage {
 public:
  explicit RequestBufferStage(std::uint64_t max_bytes) : max_bytes_(max_bytes) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const http::Body& body = context->request.body;
    const bool streams = body.is_complete() || body.size() > max_bytes_ || context->is_grpc || context->passes_upgrade;
    return streams ? next(context) : read_first(context, next);
  }

 private:
  Task<http::Response> read_first(RequestContext* context, Next next) const {
    http::Body& body = context->request.body;
    std::string bytes;
    while (bytes.size() <= max_bytes_) {
      const std::optional<std::string> chunk = co_await body.read();
      if (!chunk) break;
      bytes += *chunk;
      body.set_kept_bytes(bytes.size());
    }
    if (bytes.size() > max_bytes_) {
      body = http::Body(std::make_unique<ResumedBody>(std::move(bytes), std::move(body)));
    } else {
      body.set_kept_bytes(0);
      body = http::Body(std::move(bytes), body.take_trailers());
    }
    co_return co_await next(context);
  }

  const std::uint64_t max_bytes_;
};

Result<StagePtr> make_request_buffer_stage(Setup&, const Route& route) {
  const bool is_for_web = !route.url.empty() && route.protocol == http::Protocol::kHttp1;
  const ByteSize size =
      route.settings.get<RequestBufferKeys>().size.value_or(is_for_web ? kWebRequestBuffer : ByteSize{0});
  if (size.value == 0) return nullptr;
  return std::make_shared<RequestBufferStage>(size.value);
}

}  // namespace

Feature request_buffer_feature() {
  return {.route_settings = section<RequestBufferKeys>, .route_stage = make_request_buffer_stage};
}

}  // namespace skerry::platform::gateway
