// SPDX-License-Identifier: Apache-2.0
//
// Removes the headers and trailers that only the gateway may set, from every request on every route.
#include <algorithm>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/chain/feature.h"
#include "platform/gateway/routing/header_spelling.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

struct ReservedName {
  std::string name;
  /// A forward auth service may replace a header that it first has to receive, such as Authorization.
  bool only_other_spellings = false;
};

bool is_reserved_header(std::string_view name, const std::vector<ReservedName>& names) {
  return reads_as_header(name.substr(0, auth::kIdentityHeaderPrefix.size()), auth::kIdentityHeaderPrefix) ||
         std::ranges::any_of(names, [&](const ReservedName& reserved) {
           return reads_as_header(name, reserved.name) &&
                  !(reserved.only_other_spellings && http::internal::equals_ignoring_case(name, reserved.name));
         });
}

void remove_reserved(http::Headers& headers, const std::vector<ReservedName>& names) {
  const auto is_reserved = [&](http::Headers::Field field) { return is_reserved_header(field.name, names); };
  if (std::none_of(headers.begin(), headers.end(), is_reserved)) return;
  http::Headers kept;
  for (const http::Headers::Field field : headers) {
    if (!is_reserved(field)) kept.add_validated(field.name, field.value);
  }
  headers = std::move(kept);
}

using ReservedNames = std::shared_ptr<const std::vector<ReservedName>>;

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
  auto names = std::make_shared<std::vector<ReservedName>>();
  for (const auto& [name, provider] : setup.settings<GatewayAuthKeys>().providers) {
    if (!provider.forward) continue;
    for (const std::string& header : provider.forward->upstream_headers) {
      const auto is_same = [&](const std::string& other) { return reads_as_header(other, header); };
      names->push_back({header, std::ranges::any_of(provider.forward->request_headers, is_same)});
    }
  }
  for (const Route& route : setup.options().routes) {
    for (const auto& [name, value] : route.match_headers) {
      if (!is_reserved_header(name, *names)) continue;
      return fail(Error::invalid_argument(
          "route {}: match_headers: routing precedes authentication, so only a forged {} could match; use allow",
          route.pattern(), name));
    }
  }
  return std::make_shared<ReservedHeadersStage>(std::move(names));
}

}  // namespace

Feature reserved_headers_feature() { return {.gateway_stage = make_reserved_headers_stage}; }

}  // namespace skerry::platform::gateway
