// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/admin.h"

#include "platform/gateway/cache/cache_store.h"
#include "platform/gateway/live_gateway.h"
#include "skerry/async/blocking.h"
#include "skerry/http/http_error.h"
#include "skerry/http/routes.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxChangeRequestBytes = 16 * 1024;
constexpr std::string_view kRoutesPath = "/gateway/routes";
constexpr std::string_view kPurgePath = "/gateway/cache/purge";

Task<http::Response> purge_cache(std::shared_ptr<CacheStore> store, std::string body) {
  const PurgeRequest request = co_await parse_json<PurgeRequest>(body, {.unknown_fields = UnknownFields::kReject});
  CachePurge made = co_await CachePurge::make(request);
  if (!store) co_return Error::not_found("no route of this gateway has a cache");
  const auto purge = std::make_shared<const CachePurge>(std::move(made));
  // It visits every entry, which would stall the requests of this worker.
  const std::uint64_t purged = co_await blocking([&] { return store->purge(purge); });
  log::info("gateway cache purged", {{"paths", request.paths.size()},
                                     {"prefixes", request.prefixes.size()},
                                     {"tags", request.tags.size()},
                                     {"purged", purged}});
  co_return http::json(to_json(PurgeResult{purged}));
}

Task<http::Response> administer(std::shared_ptr<LiveGateway> live, http::Request request) {
  if (!live) co_return Error::unavailable("the gateway is not running");
  if (request.method == "POST") {
    // A browser adds Origin to every POST, even after DNS rebinding has made a page's origin look like this one.
    if (request.headers.contains("origin"))
      co_return Error::permission_denied("web pages cannot set switches or purge the cache; use skerry ctl gateway");
    if (!request.headers.get("content-type").value_or("").starts_with("application/json")) {
      co_return http::http_error(415, "send the request as application/json");
    }
    std::string body = co_await request.body.read_all(kMaxChangeRequestBytes);
    if (request.path() == kPurgePath) co_return co_await purge_cache(live->gateway().cache(), std::move(body));
    const SwitchRequest change = co_await parse_json<SwitchRequest>(body, {.unknown_fields = UnknownFields::kReject});
    co_await live->gateway().set_switch(change);
  }
  if (request.path() == kRoutesPath) co_return http::json(to_json(RouteSummaries{live->gateway().route_summaries()}));
  co_return http::json(to_json(MechanismStates{live->states()}));
}

}  // namespace

void add_admin_routes(http::Routes& routes, const AdministeredGateway& gateway) {
  const auto handler = [gateway](http::Request request) {
    return administer(gateway.get()->lock(), std::move(request));
  };
  routes.get("/gateway/state", handler);
  routes.get(kRoutesPath, handler);
  routes.post("/gateway/switch", handler);
  routes.post(kPurgePath, handler);
}

}  // namespace skerry::platform::gateway
