// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/explain.h"

#include <algorithm>
#include <array>
#include <utility>

#include "platform/gateway/chain/arrival.h"
#include "platform/gateway/chain/chain.h"
#include "platform/gateway/explain/mismatch.h"
#include "platform/gateway/forwarding/forwarded_head.h"
#include "platform/gateway/listener_keys.h"
#include "platform/gateway/reload/registry_config.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/stage/explaining.h"
#include "platform/gateway/tcp/tcp_routes.h"
#include "platform/gateway/tls/tls_hosts.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::size_t kListedOtherPaths = 10;
constexpr std::size_t kMaxLabelColumns = 40;

using ExplainedRows = std::vector<std::pair<std::string, std::string>>;

std::string explained_table(std::string_view title, const ExplainedRows& rows) {
  if (rows.empty()) return {};
  std::size_t width = 0;
  for (const auto& [label, text] : rows) width = std::min(std::max(width, label.size()), kMaxLabelColumns);
  std::string table = fmt::format("\n{}\n", title);
  for (const auto& [label, text] : rows)
    table += text.empty() ? fmt::format("  {}\n", label) : fmt::format("  {:{}}  {}\n", label, width, text);
  return table;
}

std::string explained_routes(std::span<const Route> routes, const RequestTrail& trail, const http::RequestHead& request,
                             const ExplainedRequest& asked) {
  ExplainedRows near;
  ExplainedRows far;
  for (const Route& route : routes) {
    if (route.id == trail.route_id) continue;
    Mismatch mismatch = mismatch_of(route, request);
    if (mismatch.reason.empty() && !is_served_on(route, asked.listener))
      mismatch.reason = "the listener " + asked.listener + " does not serve it";
    if (mismatch.reason.empty()) {
      mismatch.reason = trail.route_id.empty() ? "matches, but the request is refused before; see the stages"
                                               : "matches too, but is less specific";
    }
    (mismatch.has_other_path ? far : near).emplace_back(route.id, std::move(mismatch.reason));
  }
  if (!asked.lists_all_routes && far.size() > kListedOtherPaths) {
    const std::size_t rest = far.size() - kListedOtherPaths;
    far.resize(kListedOtherPaths);
    far.emplace_back("...", fmt::format("{} more for other paths; --all lists them", rest));
  }
  near.insert(near.end(), far.begin(), far.end());
  return explained_table("Other routes", near);
}

std::string explained_stages(const RequestTrail& trail) {
  ExplainedRows rows;
  for (const RequestTrail::Step& step : trail.steps) {
    std::string text = step.label.effect.empty() ? "" : fmt::format("not run here: {}", step.label.effect);
    if (step.response) {
      text = fmt::format("answers {}", step.response->status);
      if (const auto location = step.response->headers.get("location")) text += fmt::format(", to {}", *location);
      if (!step.error.empty()) text += ": " + step.error;
    }
    if (!step.label.name.empty() && (!step.is_gateway_wide || !text.empty()))
      rows.emplace_back(step.label.name, std::move(text));
  }
  return explained_table("Stages", rows);
}

/// Output gets pasted into tickets, and the configuration's headers may hold secrets.
bool may_hold_secret(std::string_view name) {
  return !name.starts_with("x-skerry-auth-") &&
         std::ranges::any_of(std::array{"auth", "cookie", "key", "password", "secret", "token", "credential", "jwt",
                                        "session", "signature"},
                             [&](const char* word) { return name.contains(word); });
}

std::string explained_upstream(const RequestTrail& trail, const http::Headers& given) {
  if (!trail.sent) return "\nNo upstream receives the request.\n";
  const bool is_refused = std::ranges::any_of(trail.steps, [](const auto& step) { return step.response.has_value(); });
  std::string text = fmt::format(
      "\n{}{} receives, over {}\n  {} {}\n  host: {}\n", is_refused ? "With valid credentials, " : "", trail.upstream,
      trail.uses_http2 ? "HTTP/2" : "HTTP/1.1", trail.sent->method, trail.sent->target, trail.sent->authority);
  for (const auto [name, value] : trail.sent->headers) {
    const bool is_hidden = may_hold_secret(name) && given.get(name) != value;
    text += fmt::format("  {}: {}\n", name, is_hidden ? "(hidden)" : value);
  }
  return text;
}

/// What only a running gateway knows.
std::string explained_gaps(const GatewayOptions& options) {
  std::string text;
  for (const Route& route : options.routes) {
    if (route.pattern().empty())
      text += fmt::format("\nNot considered: the paths that {} advertises while it runs.", route.service);
  }
  if (options.settings.get<RegistryConfigKeys>().registry_config)
    text += "\nNot considered: the document of registry_config.";
  return text.empty() ? text : text + "\n";
}

std::string with_references(std::string_view text, const std::map<std::string, std::string>& references) {
  std::string shown;
  while (!text.empty()) {
    // Of the values that begin here, the longest is last.
    const auto found = std::ranges::find_if(references.rbegin(), references.rend(),
                                            [&](const auto& entry) { return text.starts_with(entry.first); });
    const bool is_found = found != references.rend();
    shown.append(is_found ? std::string_view(found->second) : text.substr(0, 1));
    text.remove_prefix(is_found ? found->first.size() : 1);
  }
  return shown;
}

std::string explained_tls(const Chain& chain, const http::RequestHead& head) {
  if (!chain.tls()) return {};
  const ClientRules& rules = chain.tls()->rules_for(lower_case(host_name(head.authority)));
  ExplainedRows rows;
  if (rules.requires_certificate() && head.scheme != "https") {
    rows.emplace_back("refused", "this host requires a client certificate, which needs https");
  } else if (head.scheme == "https") {
    const char* need = rules.is_optional ? "optional" : "required";
    rows.emplace_back("client certificate", rules.client_ca.empty()
                                                ? "not asked for"
                                                : fmt::format("{}, from {:.200}", need, rules.client_ca));
    rows.emplace_back("oldest version", rules.min_version == net::TlsVersion::kTls12 ? "1.2" : "1.3");
  }
  return explained_table("TLS", rows);
}

/// Empty unless the request ends at the listener, before routing.
std::string early_end(const Chain& chain, const ExplainedRequest& request) {
  const http::RequestHead& head = request.head;
  if (const auto route = chain.tcp()->find(request.listener, lower_case(host_name(head.authority)));
      route && head.scheme == "https") {
    if (!route->settings.addresses.admits(request.client))
      return fmt::format("is disconnected: the TCP route {} does not admit {}\n", route->settings.name, request.client);
    return fmt::format("is passed through, unread, by the TCP route {}\n", route->settings.name);
  }
  if (!http::is_valid_authority(head.authority)) return "gets 400 from the listener: the host is malformed\n";
  const http::Http1Limits& limits = chain.options().server.http1;
  std::size_t bytes = fmt::formatted_size("{} {} HTTP/1.1", head.method, head.target);
  if (bytes > limits.max_start_line_bytes)
    return "gets 414 from the listener over HTTP/1.1; see max_request_line_bytes\n";
  for (const auto [name, value] : head.headers) bytes += fmt::formatted_size("{}: {}\r\n", name, value);
  return bytes > limits.max_head_bytes ? "gets 431 from the listener over HTTP/1.1; see max_header_bytes\n" : "";
}

Result<http::Request> arriving_request(const ExplainedRequest& asked, const GatewayOptions& options) {
  const Result<net::Address> client = net::Address::from_ip(asked.client, 0);
  if (!client) return fail(Error::invalid_argument("--from: expected an IP address, got '{}'", asked.client));
  const auto& listeners = options.settings.get<ListenerKeys>().listeners;
  const auto listener = listeners.find(asked.listener);
  if (asked.listener != kMainListener && (listener == listeners.end() || listener->second.tcp))
    return fail(Error::invalid_argument("--listener: gateway.listeners has no HTTP listener '{}'", asked.listener));
  http::Request request(asked.head);
  if (is_grpc(request.headers)) request.version = http::Version::kHttp2;
  request.connection = std::make_shared<http::ConnectionInfo>(
      client->to_string(), "", asked.head.scheme == "https" ? std::make_shared<net::TlsInfo>() : nullptr);
  return request;
}

}  // namespace

Task<std::string> explain(GatewayOptions options, ExplainedRequest request,
                          std::map<std::string, std::string> references) {
  const auto trail = std::make_shared<RequestTrail>();
  options.settings.set(Explaining{trail});
  const std::string gaps = explained_gaps(options);
  http::Request arriving = co_await arriving_request(request, options);
  // Routing sees the request after the untrusted headers are gone.
  RequestContext routed;
  routed.request = co_await arriving_request(request, options);
  note_arrival(routed, options);
  const std::shared_ptr<const Chain> chain =
      co_await Chain::make(std::move(options), telemetry::current().metrics(), {});
  const http::RequestHead& head = request.head;
  std::string text = fmt::format("{} {}://{}{} ", head.method, head.scheme, head.authority, head.target);
  if (const std::string end = early_end(*chain, request); !end.empty()) co_return text + end;
  (void)co_await Chain::handle(chain, std::move(arriving), request.listener);

  text += trail->route_id.empty() ? "takes no route\n" : fmt::format("takes the route {}\n", trail->route_id);
  for (const auto& [name, value] : trail->parameters) text += fmt::format("  {} = {}\n", name, value);
  co_return text + explained_routes(chain->routes(), *trail, routed.request, request) +
      with_references(explained_tls(*chain, head) + explained_stages(*trail) + explained_upstream(*trail, head.headers),
                      references) +
      gaps;
}

}  // namespace skerry::platform::gateway
