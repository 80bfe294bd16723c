// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/openapi/openapi_stage.h"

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
    for (std::size_t i = 0; i < services.size(); ++i) {
      const Result<std::string> text = co_await with_timeout(kDescriptionTime, fetch(context, i)).result();
      if (!text || !document.add(services[i]->service, *text)) document.miss(services[i]->service);
    }
    co_return http::json(std::move(document).text());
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
