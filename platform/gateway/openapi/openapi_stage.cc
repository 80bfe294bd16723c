// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/openapi/openapi_stage.h"

#include <algorithm>

#include "platform/gateway/combinations/protections.h"
#include "platform/gateway/edge/address_lists.h"
#include "platform/gateway/openapi/api_document.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/features.h"
#include "skerry/async/timeout.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kOpenApiPath = "/openapi.json";
/// The timeout and size limit for fetching a service's OpenAPI document.
constexpr std::chrono::seconds kDescriptionTime{2};
constexpr std::size_t kMaxDescriptionBytes = std::size_t{4} << 20;

struct OpenApiStage final : Stage {
  Task<http::Response> handle(RequestContext* context, Next) const override {
    context->request.set_route(kOpenApiPath);
    ApiDocument document(*table, context->request.authority, auth_keys);
    const auto is_visible = [this, context](const Route& route) { return is_shown(route, *context); };
    document.keep_to(std::string(context->listener), is_visible);
    for (std::size_t i = 0; i < services.size(); ++i) {
      const auto shows_service = [&](const Route& one) {
        return one.service == services[i]->service && is_visible(one);
      };
      if (std::ranges::none_of(table->routes(), shows_service)) continue;
      const Result<std::string> text = co_await with_timeout(kDescriptionTime, fetch(context, i)).result();
      if (!text || !document.add(services[i]->service, *text)) document.miss(services[i]->service);
    }
    co_return http::json(std::move(document).text());
  }

  /// A client does not learn of routes that are closed to its address or listener. Under `default_access: deny`, it
  /// learns only of public routes, and of those that demand what it has shown in order to get the document.
  bool is_shown(const Route& route, const RequestContext& client) const {
    if (!is_served_on(route, client.listener) || !route.settings.get<AddressKeys>().admits(client.client_address))
      return false;
    if (auth_keys.default_access == DefaultAccess::kAllow) return true;
    const std::optional<RouteAuth>& wanted = route.settings.get<RouteAuthKeys>().auth;
    if (wanted && (wanted->any_of.empty() || wanted->optional)) return true;
    return client.route != nullptr && have_same_access(route, *client.route);
  }

  Task<std::string> fetch(const RequestContext* client, std::size_t service) const {
    const auto context = std::make_shared<RequestContext>();
    context->configuration = client->configuration;
    context->route = services[service];
    context->request_id = client->request_id;
    context->request.target = kOpenApiPath;
    // Keeps loop detection working for these requests.
    if (const auto via = client->request.headers.get("via")) (void)context->request.headers.set("via", *via);
    const Next forward(&forwarders[service]);
    http::Response response = co_await forward(context.get());
    if (response.status != 200) co_await Error::not_found("the service has no OpenAPI document");
    co_return co_await response.body.read_all(kMaxDescriptionBytes);
  }

  const RouteTable* table = nullptr;
  GatewayAuthKeys auth_keys;
  std::vector<const Route*> services;
  std::vector<StagePtr> forwarders;
};

}  // namespace

bool asks_for_openapi(const http::Request& request) {
  return request.method == "GET" && routing_key(request.path()) == kOpenApiPath;
}

Result<StagePtr> make_openapi_stage(Setup& setup, const RouteTable& table) {
  if (!setup.options().openapi) return nullptr;
  auto stage = std::make_shared<OpenApiStage>();
  stage->table = &table;
  stage->auth_keys = setup.settings<GatewayAuthKeys>();
  stage->services = table.services();
  for (const Route* route : stage->services) {
    Result<> added = add_stages(upstream_features().last(1), setup, *route, stage->forwarders);
    if (!added) return fail(std::move(added));
  }
  return stage;
}

}  // namespace skerry::platform::gateway
