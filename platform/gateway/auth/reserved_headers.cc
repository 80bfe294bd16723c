// SPDX-License-Identifier: Apache-2.0
//
// Removes the headers and trailers that only the gateway may set, from every request on every route.
#include <algorithm>
#include <set>

#include "platform/gateway/auth/auth_keys.h"
#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/internal/trailer_filter.h"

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
  headers.remove_if([&](http::Headers::Field field) { return is_reserved_header(field.name, names); });
}

/// The gateway decides by the headers alone, so nobody may send a trailer in place of one that it checks or writes.
struct IsReservedTrailer {
  std::shared_ptr<const std::set<std::string>> configured;

  bool operator()(std::string_view name) const {
    return header_name_matches("x-skerry-*", name) || reads_as_header(name, "x-request-id") ||
           is_replaced_when_forwarded(name) || is_vendor_header(name) || is_method_override(name) ||
           std::ranges::any_of(*configured, [&](const std::string& other) { return reads_as_header(name, other); });
  }
};

class ReservedHeadersStage final : public Stage {
 public:
  ReservedHeadersStage(std::vector<ReservedName> names, std::set<std::string> trailers)
      : names_(std::move(names)),
        is_reserved_trailer_{std::make_shared<const std::set<std::string>>(std::move(trailers))} {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    remove_reserved(context->request.headers, names_);
    http::internal::remove_trailers_if(context->request.body, is_reserved_trailer_);
    return next(context);
  }

 private:
  const std::vector<ReservedName> names_;
  const IsReservedTrailer is_reserved_trailer_;
};

Result<StagePtr> make_reserved_headers_stage(Setup& setup) {
  std::vector<ReservedName> names;
  const std::vector<std::string>& trusted = setup.options().trusted_headers;
  std::set<std::string> trailers(trusted.begin(), trusted.end());
  for (const auto& [name, provider] : setup.settings<GatewayAuthKeys>().providers) {
    if (!provider.forward) continue;
    trailers.insert(provider.forward->request_headers.begin(), provider.forward->request_headers.end());
    for (const std::string& header : provider.forward->upstream_headers) {
      const auto is_same = [&](const std::string& other) { return reads_as_header(other, header); };
      trailers.insert(header);
      names.push_back({header, std::ranges::any_of(provider.forward->request_headers, is_same)});
    }
  }
  for (const Route& route : setup.options().routes) {
    std::map<std::string, std::string> conditions = route.match_headers;
    conditions.insert(route.match_headers_regex.begin(), route.match_headers_regex.end());
    for (const auto& [name, value] : conditions) {
      trailers.insert(name);
      if (!is_reserved_header(name, names)) continue;
      return fail(Error::invalid_argument(
          "route {}: match_headers: routing precedes authentication, so only a forged {} could match; use allow",
          route.pattern(), name));
    }
  }
  return std::make_shared<ReservedHeadersStage>(std::move(names), std::move(trailers));
}

}  // namespace

Feature reserved_headers_feature() { return {.gateway_stage = make_reserved_headers_stage}; }

}  // namespace skerry::platform::gateway
