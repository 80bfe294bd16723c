// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/edge/size_limits.h"

#include <limits>
#include <tuple>

#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/http/limit.h"

namespace skerry::platform::gateway {
namespace {

struct SizeKeys {
  std::optional<ByteSize> body;
  std::optional<ByteSize> headers;
  std::optional<ByteSize> url;

  void declare(Fields& fields) {
    fields.add("max_body_bytes", body, "The largest request body or gRPC message. At most the gateway's own limit.");
    fields.add("max_header_bytes", headers, "The most bytes in the names and values of a request's headers.");
    fields.add("max_url_bytes", url, "The most bytes in a request's path and query.");
  }
};

Error oversized_body(std::uint64_t limit) {
  return http::limit_error("max_body_bytes", 413, "the body is larger than {} bytes", limit);
}

class SizeLimitedBody final : public http::BodyReader {
 public:
  SizeLimitedBody(http::Body body, std::uint64_t limit) : body_(std::move(body)), limit_(limit) {}

  Task<std::optional<std::string>> read() override {
    if (received_ > limit_) co_return oversized_body(limit_);
    std::optional<std::string> chunk = co_await body_.read();
    if (chunk) received_ += chunk->size();
    if (received_ > limit_) co_return oversized_body(limit_);
    if (!chunk && !body_.trailers().empty()) trailers_ = body_.take_trailers();
    co_return std::move(chunk);
  }
  http::Headers& trailers() override { return trailers_; }
  /// Forwarding then applies the limit to each gRPC message.
  void lift_limits() override {
    limit_ = std::numeric_limits<std::uint64_t>::max();
    body_.lift_limits();
  }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  http::Body body_;
  std::uint64_t limit_;
  std::uint64_t received_ = 0;
  http::Headers trailers_;
};

class SizeLimitStage final : public Stage {
 public:
  explicit SizeLimitStage(const SizeKeys& limits) : limits_(limits) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    Result<> checked = check_head(context->request);
    if (checked) checked = limit_body(context->request.body);
    return checked ? next(context) : respond_with(std::move(checked).error());
  }

 private:
  Result<> check_head(const http::Request& request) const {
    if (limits_.url && request.target.size() > limits_.url->value)
      return fail(http::limit_error("max_url_bytes", 414, "the URL is longer than {} bytes", limits_.url->value));
    if (!limits_.headers) return {};
    std::size_t bytes = 0;
    for (const auto [name, value] : request.headers) bytes += name.size() + value.size();
    if (bytes <= limits_.headers->value) return {};
    return fail(http::limit_error("max_header_bytes", 431, "the headers exceed {} bytes", limits_.headers->value));
  }

  Result<> limit_body(http::Body& body) const {
    if (!limits_.body) return {};
    const std::optional<std::uint64_t> size = body.size();
    if (size > limits_.body->value) return fail(oversized_body(limits_.body->value));
    if (!size) body = http::Body(std::make_unique<SizeLimitedBody>(std::move(body), limits_.body->value));
    return {};
  }

  const SizeKeys& limits_;
};

Result<StagePtr> make_size_limit_stage(Setup& setup, const Route& route) {
  const auto& limits = route.settings.get<SizeKeys>();
  if (!limits.body && !limits.headers && !limits.url) return nullptr;
  const http::ServerOptions& server = setup.options().server;
  const std::tuple<const char*, std::optional<ByteSize>, const char*, std::uint64_t> bounds[] = {
      {"max_body_bytes", limits.body, "max_body_bytes", server.max_body_bytes},
      {"max_header_bytes", limits.headers, "max_header_bytes", server.http1.max_head_bytes},
      {"max_url_bytes", limits.url, "max_request_line_bytes", server.http1.max_start_line_bytes}};
  for (const auto& [key, own, outer_key, outer] : bounds) {
    // A dry run may not know the gateway's limit.
    if (!own || own->value <= outer || setup.settings<DryRun>().is_on) continue;
    return fail(invalid_field(
        key, fmt::format(
                 "the listener accepts only {}; raise gateway.{} and restart, and limit the other routes in defaults",
                 ByteSize{outer}.text(), outer_key)));
  }
  return std::make_shared<SizeLimitStage>(limits);
}

}  // namespace

std::uint64_t max_body_bytes_of(const Route& route, const GatewayOptions& options) {
  return route.settings.get<SizeKeys>().body.value_or(ByteSize{options.server.max_body_bytes}).value;
}

Feature size_limits_feature() { return {.route_settings = section<SizeKeys>, .route_stage = make_size_limit_stage}; }

}  // namespace skerry::platform::gateway
