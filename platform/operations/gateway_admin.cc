// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/gateway_admin.h"

#include <utility>

#include "skerry/http/json_client.h"
#include "skerry/process/options.h"

namespace skerry::platform {
namespace {

constexpr std::chrono::seconds kGatewayAdminTimeout{10};

template <class T>
Task<T> from_gateway(Task<T> call) {
  Result<T> result = co_await std::move(call).result();
  if (!result) co_return std::move(result).error().annotate("the gateway's admin listener");
  co_return *std::move(result);
}

http::ClientOptions gateway_admin_client(std::string token) {
  http::ClientOptions options{.total_timeout = kGatewayAdminTimeout};
  if (std::string own = process_variable("SKERRY_ADMIN_TOKEN").value_or(""); !own.empty()) token = std::move(own);
  // With an unfit token, the gateway says that it needs one.
  if (!token.empty()) (void)options.headers.set("authorization", "Bearer " + token);
  return options;
}

template <class T>
Task<T> get_gateway_json(http::Client& client, std::string url) {
  http::Response response = co_await http::error_for_status(co_await client.get(url));
  co_return co_await http::read_json<T>(response, kMaxJsonBytes);
}

Task<gateway::MechanismStates> switch_then_read(http::Client& client, std::string url, gateway::SwitchRequest request) {
  if (!request.position.empty()) co_await http::post_json(client, url + "/gateway/switch", request);
  co_return co_await get_gateway_json<gateway::MechanismStates>(client, url + "/gateway/state");
}

}  // namespace

GatewayAdmin::GatewayAdmin(std::string url, std::string token)
    : url_(std::move(url)), client_(gateway_admin_client(std::move(token))) {
  if (!url_.contains("://")) url_.insert(0, "http://");
  if (url_.ends_with('/')) url_.pop_back();
}

Task<gateway::MechanismStates> GatewayAdmin::switch_and_list(gateway::SwitchRequest request) {
  gateway::MechanismStates states = co_await from_gateway(switch_then_read(client_, url_, request));
  std::erase_if(states.mechanisms, [&](const gateway::MechanismState& one) {
    return (!request.kind.empty() && one.kind != request.kind) ||
           (!request.name.empty() && !(one.name + "@").starts_with(request.name + "@"));
  });
  co_return states;
}

Task<gateway::RouteSummaries> GatewayAdmin::routes() {
  return from_gateway(get_gateway_json<gateway::RouteSummaries>(client_, url_ + "/gateway/routes"));
}

Task<gateway::PurgeResult> GatewayAdmin::purge(gateway::PurgeRequest request) {
  co_return co_await from_gateway(
      http::post_json<gateway::PurgeResult>(client_, url_ + "/gateway/cache/purge", request));
}

}  // namespace skerry::platform
