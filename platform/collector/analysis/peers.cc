// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/peers.h"

#include <fmt/format.h>

#include "platform/collector/traces/requests/request_summary.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/attribute.h"

namespace skerry::platform::collector {

const std::string& SpanPeer::distinct_name() const {
  const bool is_local = name == "localhost" || name == "::1" || name.starts_with("127.");
  return is_local && !address.empty() ? address : name;
}

std::string first_attribute(const OtlpAttributes& attributes, std::initializer_list<std::string_view> keys) {
  for (const std::string_view key : keys) {
    const OtlpValue* value = find_attribute(attributes, key);
    if (value == nullptr) continue;
    if (value->has_int_value()) return std::to_string(value->int_value());
    if (!value->string_value().empty()) return telemetry::bounded_text(value->string_value(), kMaxServiceBytes);
  }
  return {};
}

SpanPeer peer_of(const OtlpSpan& span) {
  const OtlpAttributes& all = span.attributes();
  SpanPeer peer{.name = first_attribute(all, {"peer.service", "service.peer.name"}),
                .database_system = first_attribute(all, {"db.system.name", "db.system"})};
  std::string host = first_attribute(all, {"server.address", "net.peer.name"});
  std::string port = first_attribute(all, {"server.port", "net.peer.port"});
  if (host.empty()) {
    // Only the origin is parsed, because the rest may be cut or hold anything.
    const std::string full = first_attribute(all, {"url.full", "http.url"});
    const Url url(std::string_view(full).substr(0, full.find('#')));
    if (!url.scheme.empty()) {
      if (const Result<http::Uri> parsed = http::Uri::parse(fmt::format("{}://{}", url.scheme, url.hosts))) {
        host = parsed->host;
        port = std::to_string(parsed->port);
      }
    }
  }
  // Some clients of caches and databases know only their socket. That of a balanced call names no service.
  if (host.empty() && span.kind() == OtlpSpan::SPAN_KIND_CLIENT && peer.name.empty() &&
      first_attribute(all, {"rpc.method", "rpc.service"}).empty()) {
    host = first_attribute(all, {"network.peer.address", "net.sock.peer.addr"});
    port = first_attribute(all, {"network.peer.port", "net.sock.peer.port"});
  }
  if (!host.empty() && !port.empty())
    peer.address = host.contains(':') ? fmt::format("[{}]:{}", host, port) : fmt::format("{}:{}", host, port);
  if (!peer.name.empty()) return peer;
  if (!peer.database_system.empty()) {
    const std::string name = first_attribute(all, {"db.namespace", "db.name"});
    peer.name = name.empty() ? peer.database_system : peer.database_system + "/" + name;
    return peer;
  }
  // The service of "shop.v1.UserService/GetUser".
  const std::string method = first_attribute(all, {"rpc.method"});
  peer.name = !host.empty()          ? host
              : method.contains('/') ? method.substr(0, method.find('/'))
                                     : first_attribute(all, {"rpc.service"});
  return peer;
}

bool was_refused_or_cancelled(const OtlpSpan& span) {
  const std::string type = first_attribute(span.attributes(), {"error.type"});
  return status_of_span(span).value_or(0) / 100 == 4 || type == "CANCELLED" || type == "cancelled";
}

std::string namespace_of(const OtlpResource& resource) {
  return first_attribute(resource.attributes(), {"service.namespace"});
}

std::string instance_of(const OtlpResource& resource) {
  return first_attribute(resource.attributes(), {"skerry.instance", "service.instance.id"});
}

}  // namespace skerry::platform::collector
