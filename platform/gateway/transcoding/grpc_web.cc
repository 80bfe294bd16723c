// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/transcoding/grpc_web.h"

#include <utility>

#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/grpc/internal/web_encoding.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kNativeType = "application/grpc";
constexpr std::string_view kWebType = "application/grpc-web";
constexpr std::string_view kWebTextType = "application/grpc-web-text";

struct GrpcWebKeys {
  bool is_on = false;

  void declare(Fields& fields) {
    fields.add("grpc_web", is_on,
               "Converts gRPC-Web calls for any gRPC server. Unary calls and server streams work, and `cors` then "
               "covers the headers of gRPC-Web.");
  }
};

/// What follows `base` in a content type, such as "+proto". Nullopt for another type.
std::optional<std::string> format_after(std::string_view base, std::string_view type) {
  const std::string name = lower_case(trim(type.substr(0, type.find(';'))));
  if (!name.starts_with(base) || (name.size() > base.size() && name[base.size()] != '+')) return std::nullopt;
  return name.substr(base.size());
}

/// A browser sends one message, so the route's limits on a body stay in force, unlike those of a gRPC stream.
class WebRequestBody final : public http::BodyReader {
 public:
  WebRequestBody(http::Body body, bool is_text) : body_(std::move(body)), is_text_(is_text) {}

  Task<std::optional<std::string>> read() override {
    while (std::optional<std::string> chunk = co_await body_.read()) {
      if (!is_text_) co_return std::move(chunk);
      Result<std::string> bytes = text_.feed(*chunk);
      if (!bytes) co_return not_base64();
      if (!bytes->empty()) co_return *std::move(bytes);
    }
    if (!text_.finish()) co_return not_base64();
    co_return std::nullopt;
  }
  http::Headers& trailers() override { return none_; }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  static Error not_base64() { return http::http_error(400, "the body of a grpc-web-text call is not valid base64"); }

  http::Body body_;
  const bool is_text_;
  grpc::Base64Reader text_;
  http::Headers none_;
};

class WebResponseBody final : public http::BodyReader {
 public:
  WebResponseBody(http::Body body, bool is_text) : body_(std::move(body)), is_text_(is_text) {}

  Task<std::optional<std::string>> read() override {
    if (has_ended_) co_return std::nullopt;
    std::optional<std::string> chunk = co_await body_.read();
    if (!chunk) {
      has_ended_ = true;
      chunk = grpc::web_trailer_frame(body_.trailers());
    }
    co_return is_text_ ? base64_encode(*chunk) : *std::move(chunk);
  }
  http::Headers& trailers() override { return none_; }

 private:
  http::Body body_;
  const bool is_text_;
  bool has_ended_ = false;
  http::Headers none_;
};

void convert_to_web(http::Response& response, bool is_text) {
  const std::string format = format_after(kNativeType, *response.headers.get("content-type")).value_or("");
  (void)response.headers.set(
      "content-type", fmt::format("{}{}", is_text ? kWebTextType : kWebType, format.empty() ? "+proto" : format));
  for (const char* name : {"content-length", "trailer"}) response.headers.remove(name);
  // A call that fails at once has its status in the headers, in both protocols.
  if (response.headers.contains("grpc-status")) return;
  if (response.body.is_complete()) {
    const std::string bytes =
        response.body.take_bytes() + grpc::web_trailer_frame(std::exchange(response.trailers, {}));
    response.body = http::Body(is_text ? base64_encode(bytes) : bytes);
  } else {
    response.body = http::Body(std::make_unique<WebResponseBody>(std::move(response.body), is_text));
  }
}

class GrpcWebStage final : public Stage {
 public:
  Task<http::Response> handle(RequestContext* context, Next next) const override {
    if (context->request.method != "POST" || context->passes_upgrade) return next(context);
    const std::string_view type = context->request.headers.get("content-type").value_or("");
    if (auto format = format_after(kWebTextType, type)) return convert(context, next, *std::move(format), true);
    if (auto format = format_after(kWebType, type)) return convert(context, next, *std::move(format), false);
    return next(context);
  }

 private:
  static Task<http::Response> convert(RequestContext* context, Next next, std::string format, bool is_text) {
    // In a context of its own, so that earlier stages still see what the client sent.
    const std::shared_ptr<RequestContext> call = context->fork();
    call->keep(context->shared_from_this());
    call->is_grpc = true;
    http::Headers& headers = call->request.headers;
    const bool wants_text = is_text || format_after(kWebTextType, headers.get("accept").value_or(""));
    for (const char* name : {"content-length", "accept", "accept-encoding", "x-grpc-web"}) headers.remove(name);
    co_await headers.set("content-type", std::string(kNativeType) + format);
    co_await headers.set("te", "trailers");
    call->request.body = http::Body(std::make_unique<WebRequestBody>(std::move(context->request.body), is_text));
    http::Response response = co_await next.respond(call.get());
    context->last_error = call->last_error;
    context->error_status = call->error_status;
    if (is_grpc(response.headers)) convert_to_web(response, wants_text);
    co_return std::move(response);
  }
};

/// Clients read only a gRPC status, so the stages that may refuse a call must know what it is.
class GrpcWebErrorStage final : public Stage {
 public:
  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const std::string_view type = context->request.headers.get("content-type").value_or("");
    for (const std::string_view base : {kWebType, kWebTextType}) {
      if (context->request.method == "POST" && format_after(base, type)) context->grpc_web_type = base;
    }
    return next(context);
  }
};

Result<StagePtr> make_grpc_web_error_stage(Setup&, const Route& route) {
  if (!converts_grpc_web(route)) return nullptr;
  return std::make_shared<GrpcWebErrorStage>();
}

Result<StagePtr> make_grpc_web_stage(Setup&, const Route& route) {
  if (!converts_grpc_web(route)) return nullptr;
  if (route.protocol != http::Protocol::kHttp2)
    return fail(Error::invalid_argument("grpc_web needs HTTP/2; add `protocol: http2`"));
  if (!route.grpc) return fail(Error::invalid_argument("grpc_web contradicts `grpc: false`; remove one"));
  return std::make_shared<GrpcWebStage>();
}

}  // namespace

bool converts_grpc_web(const Route& route) { return route.settings.get<GrpcWebKeys>().is_on; }

Feature grpc_web_errors_feature() { return {.route_stage = make_grpc_web_error_stage}; }

Feature grpc_web_feature() { return {.route_settings = section<GrpcWebKeys>, .route_stage = make_grpc_web_stage}; }

}  // namespace skerry::platform::gateway
