// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/tcp/tcp_settings.h"

#include "platform/gateway/protection/protection_settings.h"
#include "platform/gateway/route_table.h"
#include "platform/gateway/stage/range_checks.h"
#include "platform/settings/failed_checks.h"
#include "platform/settings/service_name.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

bool is_tcp_url(std::string_view url) {
  if (!url.starts_with(kTcpScheme)) return false;
  url.remove_prefix(kTcpScheme.size());
  const Result<net::HostPort> address = net::HostPort::parse(url);
  return address && address->port != 0 && http::is_valid_authority(url);
}

}  // namespace

void TcpRouteSettings::declare(Fields& fields) {
  fields.add("name", name, "A unique name for metrics and logs. Defaults to the listener and the first host.");
  fields.add("listener", listener, "A listener with `tcp: true`, or one that serves HTTPS.");
  if (fields.add("hosts", hosts,
                 "The names that TLS clients ask for, such as `*.db.example`. Defaults to all others. An exact name "
                 "comes before a wildcard, and a TCP route before an HTTP route of the same name. On a listener with "
                 "such routes, a client that waits for the server to speak is delayed by `header_timeout`.") &&
      hosts.empty()) {
    fields.refuse("hosts", "name at least one host, or remove the key");
  }
  for (std::string& host : hosts) make_lower_case(host);
  fields.add("service", service, "A service in the registry.");
  fields.add("url", url, "Instead of `service`: a server, as `tcp://host:port`.");
  fields.include(addresses);
  const SettingValue* defaults = fields.rules().defaults;
  for (const char* key : {"allow_addresses", "deny_addresses"}) {
    if (defaults != nullptr && defaults->is_mapping() && (*defaults)[key].is_set() && !fields.lookup(key).is_set())
      fields.refuse(key, "gateway.defaults does not apply to TCP routes; write this list here too");
  }
  fields.add("send_proxy_protocol", proxy_header, "Tells the upstream the client's address, in a PROXY header.");
  add_positive(fields, "idle_timeout", idle_timeout, "How long a connection may be silent in both directions.");
  add_in_range(fields, "max_connections", max_connections, 1, 10'000'000, "The most open connections of this route.");
  if (name.empty()) name = hosts.empty() ? listener : listener + " " + hosts.front();
}

Result<> TcpRouteSettings::validate() const {
  FailedChecks failed;
  if (service.empty() == url.empty()) failed.check(fail(Error::invalid_argument("set either a service or a url")));
  if (!url.empty() && !is_tcp_url(url)) failed.refuse("url", "expected tcp://host:port, also for TLS");
  if (service.find_first_not_of(kServiceNameCharacters) != std::string::npos)
    failed.refuse("service", "expected the name of a service; for an address, write url: tcp://host:port");
  for (const std::string& host : hosts) {
    if (!is_host_pattern(host))
      failed.refuse("hosts", "expected names without scheme and port, such as db.example or *.db.example");
  }
  return failed.result();
}

void TcpKeys::declare(Fields& fields) {
  fields.add("tcp_routes", routes,
             "Routes for whole connections: plain TCP, and TLS that the upstream terminates. They have no `auth`, "
             "access log or `defaults`. Open connections keep their route through a reload. If a server does not "
             "accept a connection, up to two others are tried.");
  if (routes.size() > kMaxRoutes) fields.refuse("tcp_routes", fmt::format("at most {} are allowed", kMaxRoutes));
}

}  // namespace skerry::platform::gateway
