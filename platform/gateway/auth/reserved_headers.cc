// SPDX-License-Identifier: Apache-2.0
//
// Removes the headers and trailers that only the gateway may set, from every request on every route.
#include <algorithm>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/chain/feature.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// CGI, PHP and WSGI read X_User and X.User as X-User.
bool reads_as_header(std::string_view name, std::string_view reserved) {
  const auto folded = [](char character) {
    const char lower = http::internal::to_lower(character);
    return (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9') ? lower : '-';
  };
  return std::ranges::equal(name, reserved, {}, folded, folded);
}

void remove_reserved(http::Headers& headers, const std::vector<std::string>& names) {
  const auto is_reserved = [&](http::Headers::Field field) {
    return reads_as_header(field.name.substr(0, auth::kIdentityHeaderPrefix.size()), auth::kIdentityHeaderPrefix) ||
           std::ranges::any_of(names, [&](const std::string& name) { return reads_as_header(field.name, name); });
  };
  if (std::none_of(headers.begin(), headers.end(), is_reserved)) return;
  http::Headers kept;
  for (const http::Headers::Field field : headers) {
    if (!is_reserved(field)) kept.add_validated(field.name, field.value);
  }
  headers = std::move(kept);
}

using ReservedNames = std::shared_ptr<const std::vector<std::string>>;

class TrailerFilter final : public http::BodyReader {
 public:
  TrailerFilter(http::Body body, ReservedNames names) : body_(std::move(body)), names_(std::move(names)) {}

  Task<std::optional<std::string>> read() override { return body_.read(); }
  http::Headers& trailers() override {
    if (!body_.trailers().empty()) trailers_ = body_.take_trailers();
    remove_reserved(trailers_, *names_);
    return trailers_;
  }
  void lift_limits() override { body_.lift_limits(); }
  void set_kept_bytes(std::size_t bytes) override { body_.set_kept_bytes(bytes); }

 private:
  http::Body body_;
  const ReservedNames names_;
  http::Headers trailers_;
};

class ReservedHeadersStage final : public Stage {
 public:
  explicit ReservedHeadersStage(ReservedNames names) : names_(std::move(names)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    remove_reserved(context->request.headers, *names_);
    http::Body& body = context->request.body;
    if (!body.is_complete()) {
      const std::optional<std::uint64_t> size = body.size();
      body = http::Body(std::make_unique<TrailerFilter>(std::move(body), names_), size);
    } else if (!body.trailers().empty()) {
      http::Headers trailers = body.take_trailers();
      remove_reserved(trailers, *names_);
      body = http::Body(body.take_bytes(), std::move(trailers));
    }
    return next(context);
  }

 private:
  const ReservedNames names_;
};

Result<StagePtr> make_reserved_headers_stage(Setup& setup) {
  auto names = std::make_shared<std::vector<std::string>>();
  for (const auto& [name, provider] : setup.settings<GatewayAuthKeys>().providers) {
    if (!provider.forward) continue;
    for (const std::string& header : provider.forward->upstream_headers) {
      // A service may replace a header that it first has to receive, such as Authorization.
      const auto is_same = [&](const std::string& other) { return reads_as_header(other, header); };
      if (std::ranges::none_of(provider.forward->request_headers, is_same)) names->push_back(header);
    }
  }
  return std::make_shared<ReservedHeadersStage>(std::move(names));
}

}  // namespace

Feature reserved_headers_feature() { return {.gateway_stage = make_reserved_headers_stage}; }

}  // namespace skerry::platform::gateway
