// SPDX-License-Identifier: Apache-2.0
//
// Applies a route's CORS policy with http::cors. It runs before authentication and limits, so it answers preflight
// requests, which carry no credentials, and a page can read the gateway's refusals.
#include "skerry/http/cors.h"

#include <algorithm>

#include "platform/gateway/stage/feature.h"
#include "platform/gateway/stage/run_middleware.h"
#include "platform/gateway/transcoding/grpc_web.h"
#include "platform/settings/failed_checks.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// Bounds the search for a wildcard origin.
constexpr std::size_t kMaxOriginBytes = 300;

/// Whether a browser could send this in Origin. Any scheme is valid, because apps and extensions have their own.
bool is_serialized_origin(std::string_view origin) {
  const Url url(origin);
  const std::string_view scheme = url.scheme;
  const std::string_view host = url.authority;
  if (origin != fmt::format("{}://{}", scheme, host)) return false;
  if ((scheme == "http" && host.ends_with(":80")) || (scheme == "https" && host.ends_with(":443"))) return false;
  return http::internal::is_token(scheme) && !host.empty() &&
         http::internal::all_of_class(host, http::internal::kHostCharacter) &&
         std::ranges::all_of(origin, [](char character) { return character == http::internal::to_lower(character); });
}

/// A wildcard stands for the subdomains of a name with a dot, so that it cannot cover a top-level domain.
bool is_origin_pattern(std::string origin) {
  const std::size_t star = origin.find('*');
  if (star == std::string::npos) return is_serialized_origin(origin);
  if (star != origin.find("://*.") + 3 || std::ranges::count(origin, '.') < 2) return false;
  origin[star] = 'a';
  return !origin.contains('*') && is_serialized_origin(origin);
}

struct CorsSettings {
  http::CorsOptions options{.allowed_headers = {"authorization", "content-type", "x-api-key"},
                            .exposed_headers = {"ratelimit", "ratelimit-policy", "retry-after", "www-authenticate",
                                                "x-request-id", "x-trace-id"}};
  std::chrono::milliseconds max_age = options.max_age;

  void declare(Fields& fields) {
    fields.required("origins", options.origins,
                    "The allowed origins, such as `https://shop.example`, `https://*.shop.example` or `*`.");
    fields.add("methods", options.methods, "The methods that a page may use, or `*`.");
    fields.add("allowed_headers", options.allowed_headers, "The request headers that a page may set, or `*`.");
    fields.add("exposed_headers", options.exposed_headers, "The response headers that a page may read, or `*`.");
    fields.add("credentials", options.credentials, "Lets browsers send cookies. Not with the origin `*`.");
    fields.add("max_age", max_age, "How long a browser may cache a preflight response.");
    for (const auto* names : {&options.methods, &options.allowed_headers, &options.exposed_headers}) {
      for (const std::string& name : *names) {
        if (name != "*" && name.contains('*'))
          fields.warn(fmt::format("browsers do not read \"{}\" as a pattern; list each name, or write \"*\"", name));
      }
    }
  }

  Result<> validate() const {
    FailedChecks failed;
    for (const std::string& origin : options.origins) {
      if (origin == "*" && options.credentials) {
        failed.refuse("origins", "\"*\" with credentials lets any site act as the user; list the origins");
      }
      if (origin == "*" || is_origin_pattern(origin)) continue;
      failed.refuse("origins", fmt::format("\"{}\" is not an origin; write it like https://shop.example or "
                                           "https://*.shop.example, in lower case and without a path or default port",
                                           origin));
    }
    const auto check_names = [&](std::string_view key, const std::vector<std::string>& names) {
      const auto invalid = std::ranges::find_if_not(names, http::is_valid_field_name);
      if (invalid != names.end()) failed.refuse(key, fmt::format("\"{}\" is not a method or header name", *invalid));
    };
    check_names("methods", options.methods);
    check_names("allowed_headers", options.allowed_headers);
    check_names("exposed_headers", options.exposed_headers);
    return failed.result();
  }

  http::Middleware middleware(const Route& route) const {
    http::CorsOptions complete = options;
    if (converts_grpc_web(route)) {
      complete.allowed_headers.insert(complete.allowed_headers.end(),
                                      {"content-type", "grpc-timeout", "x-grpc-web", "x-user-agent"});
      complete.exposed_headers.insert(complete.exposed_headers.end(),
                                      {"grpc-message", "grpc-status", "grpc-status-details-bin"});
    }
    complete.max_age = std::chrono::floor<std::chrono::seconds>(max_age);
    return http::cors(complete);
  }
};

struct CorsKeys {
  std::optional<CorsSettings> cors;

  void declare(Fields& fields) {
    fields.add("cors", cors,
               "Lets pages of other origins call the route. The gateway answers preflights before `auth` and limits. "
               "Its policy replaces the service's, and covers its own errors.");
  }
};

class CorsStage final : public Stage {
 public:
  explicit CorsStage(http::Middleware cors) : cors_(std::move(cors)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    return run_middleware(&cors_, context, without_upstream_policy(context, next));
  }

 private:
  static Task<http::Response> without_upstream_policy(RequestContext* context, Next next) {
    http::Response response = co_await next.respond(context);
    for (const std::string_view name :
         {"access-control-allow-origin", "access-control-allow-credentials", "access-control-expose-headers"}) {
      response.headers.remove(name);
    }
    co_return std::move(response);
  }

  const http::Middleware cors_;
};

/// Lets an origin that any route allows read the error for a request that matches no route.
class UnroutedCorsStage final : public Stage {
 public:
  using Policies = std::map<std::string, http::Middleware, std::less<>>;
  explicit UnroutedCorsStage(Policies by_origin) : by_origin_(std::move(by_origin)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    if (context->route != nullptr || context->request.method == "OPTIONS") return next(context);
    const std::string_view origin = context->request.headers.get("origin").value_or("");
    auto policy = by_origin_.find(origin);
    const std::string_view scheme = origin.substr(0, origin.find(':'));
    for (std::size_t dot = origin.find('.'); policy == by_origin_.end() && dot < kMaxOriginBytes;
         dot = origin.find('.', dot + 1)) {
      policy = by_origin_.find(fmt::format("{}://*{}", scheme, origin.substr(dot)));
    }
    if (policy == by_origin_.end()) policy = by_origin_.find("*");
    return policy == by_origin_.end() ? next(context) : expose_error(&policy->second, context, next);
  }

 private:
  static Task<http::Response> expose_error(const http::Middleware* cors, RequestContext* context, Next next) {
    http::Response response = co_await next.respond(context);
    if (response.status < 400) co_return std::move(response);
    co_return co_await run_middleware(cors, context, respond_with(std::move(response)));
  }

  const Policies by_origin_;
};

Result<StagePtr> make_cors_stage(Setup&, const Route& route) {
  const std::optional<CorsSettings>& cors = route.settings.get<CorsKeys>().cors;
  if (!cors) return nullptr;
  return std::make_shared<CorsStage>(cors->middleware(route));
}

Result<StagePtr> make_unrouted_cors_stage(Setup& setup) {
  UnroutedCorsStage::Policies by_origin;
  for (const Route& route : setup.options().routes) {
    const std::optional<CorsSettings>& cors = route.settings.get<CorsKeys>().cors;
    if (!cors) continue;
    const http::Middleware middleware = cors->middleware(route);
    for (const std::string& origin : cors->options.origins) by_origin.try_emplace(origin, middleware);
  }
  if (by_origin.empty()) return nullptr;
  return std::make_shared<UnroutedCorsStage>(std::move(by_origin));
}

}  // namespace

Feature cors_feature() {
  return {
      .route_settings = section<CorsKeys>, .gateway_stage = make_unrouted_cors_stage, .route_stage = make_cors_stage};
}

}  // namespace skerry::platform::gateway
