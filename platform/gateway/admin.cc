// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/admin.h"

#include "platform/gateway/live_gateway.h"
#include "skerry/http/http_error.h"
#include "skerry/http/routes.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kMaxSwitchRequestBytes = 16 * 1024;
constexpr std::string_view kRoutesPath = "/gateway/routes";

Task<http::Response> administer(std::shared_ptr<LiveGateway> live, http::Request request) {
  if (!live) co_return Error::unavailable("the gateway is not running");
  if (request.method == "POST") {
    // A browser adds Origin to every POST, even after DNS rebinding has made a page's origin look like this one.
    if (request.headers.contains("origin"))
      co_return Error::permission_denied("web pages cannot set switches; use skerry ctl gateway");
    if (!request.headers.get("content-type").value_or("").starts_with("application/json")) {
      co_return http::http_error(415, "send the switch as application/json");
    }
    const std::string body = co_await request.body.read_all(kMaxSwitchRequestBytes);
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
}

}  // namespace skerry::platform::gateway
