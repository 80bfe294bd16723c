// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/naming.h"

#include <utility>

namespace skerry::nacos {
namespace {

// One page, because Nacos's pages have no stable order.
constexpr int kMaxListedServices = 1'000'000;

boost::json::object naming_request(const Session& session, const std::string& service) {
  const Settings& settings = session.settings();
  return {{"namespace", settings.namespace_id}, {"groupName", settings.group}, {"serviceName", service}};
}

Task<> change_host(Session& session, std::string service, Host host, bool registers) {
  boost::json::object request = naming_request(session, service);
  request["type"] = registers ? "registerInstance" : "deregisterInstance";
  request["instance"] = boost::json::object{
      {"ip", host.address.host},        {"port", host.address.port},
      {"clusterName", host.cluster},    {"weight", host.weight},
      {"healthy", host.is_healthy},     {"enabled", host.is_enabled},
      {"ephemeral", host.is_ephemeral}, {"metadata", skerry::internal::json_object_of(host.metadata)}};
  const std::string type = host.is_ephemeral ? "InstanceRequest" : "PersistentInstanceRequest";
  const Result<Envelope> response = co_await session.call(type, std::move(request)).result();
  if (response) co_return;
  if (host.is_ephemeral || response.error().code() != Code::kUnimplemented) co_await response.error();
  http::Query query;
  query.add("namespaceId", session.settings().namespace_id);
  query.add("groupName", session.settings().group);
  query.add("serviceName", session.settings().group + "@@" + service);
  query.add("ip", host.address.host);
  query.add("port", std::to_string(host.address.port));
  query.add("clusterName", host.cluster);
  query.add("weight", fmt::format("{}", host.weight));
  query.add("ephemeral", "false");
  query.add("metadata", to_json(host.metadata));
  const std::string method = registers ? "POST" : "DELETE";
  co_await session.call_http(method, "/v1/ns/instance", std::move(query));
}

Task<Envelope> set_subscribed(Session& session, const std::string& service, bool subscribes) {
  boost::json::object request = naming_request(session, service);
  request["subscribe"] = subscribes;
  request["clusters"] = "";
  return session.call("SubscribeServiceRequest", std::move(request));
}

}  // namespace

Task<> register_host(Session& session, std::string service, Host host) {
  return change_host(session, std::move(service), std::move(host), true);
}

Task<> deregister_host(Session& session, std::string service, Host host) {
  return change_host(session, std::move(service), std::move(host), false);
}

Result<ServiceHosts> service_in(const Envelope& message) {
  const LooseJson info = message["serviceInfo"];
  ServiceHosts service{.name = info["name"].text(), .version = info["lastRefTime"].number<std::int64_t>(0)};
  if (service.name.empty()) return fail(Error::unavailable("a {} names no service", message.type));
  if (const std::size_t mark = service.name.find("@@"); mark != std::string::npos) service.name.erase(0, mark + 2);
  for (const boost::json::value& item : info["hosts"].items()) {
    const LooseJson host(item);
    service.hosts.push_back({.address = {host["ip"].text(), host["port"].number<std::uint16_t>(0)},
                             .cluster = host["clusterName"].text(),
                             .weight = host["weight"].number(1.0),
                             .is_healthy = host["healthy"].text() != "false",
                             .is_enabled = host["enabled"].text() != "false",
                             .is_ephemeral = host["ephemeral"].text() != "false",
                             .metadata = host["metadata"].texts()});
  }
  return service;
}

Task<ServiceHosts> query_service(Session& session, std::string service) {
  boost::json::object request = naming_request(session, service);
  request["cluster"] = "";
  request["healthyOnly"] = false;
  const Envelope response = co_await session.call("ServiceQueryRequest", std::move(request));
  co_return co_await service_in(response);
}

Task<ServiceHosts> subscribe(Session& session, std::string service) {
  const Envelope response = co_await set_subscribed(session, service, true);
  co_return co_await service_in(response);
}

Task<> unsubscribe(Session& session, std::string service) { (void)co_await set_subscribed(session, service, false); }

Task<std::set<std::string>> list_services(Session& session) {
  boost::json::object request = naming_request(session, "");
  request["pageNo"] = 1;
  request["pageSize"] = kMaxListedServices;
  const Envelope response = co_await session.call("ServiceListRequest", std::move(request));
  std::set<std::string> names;
  for (const boost::json::value& name : response["serviceNames"].items()) names.insert(LooseJson(name).text());
  co_return names;
}

}  // namespace skerry::nacos
