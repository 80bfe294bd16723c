// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/local_urls.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "platform/project/service_entry.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"
#include "skerry/net/address.h"

namespace skerry::platform::deploy {
namespace {

/// Who resolves a host without a dot or a port.
enum class BareHosts : std::uint8_t { kDns, kRegistry };

struct LocalUrl {
  /// Null if it means no service of the project.
  const ServiceEntry* service = nullptr;
  std::uint16_t port = 0;
  bool is_plain_http = false;
  /// The path and the query, as written.
  std::string rest;
};

bool is_this_machine(const std::string& host) {
  const Result<net::Address> address = net::Address::from_ip(host, 0);
  return host == "localhost" || host.ends_with(".localhost") || host == "0.0.0.0" ||
         (address && address->is_loopback());
}

/// Also takes host:port. Returns nullopt if a pod can use the value, or if its host is a reference.
std::optional<LocalUrl> as_local_url(const Plan& plan, const json::value& written, BareHosts bare) {
  if (!written.is_string()) return std::nullopt;
  const std::string_view text = written.get_string();
  if (text.starts_with("${")) return std::nullopt;
  const Url parts(text);
  const std::string_view server = parts.hosts.substr(0, parts.hosts.find(','));
  const Result<http::Authority> authority = http::Authority::parse(server);
  if (!authority) return std::nullopt;
  LocalUrl url{.port = authority->port.value_or(http::default_port("http")),
               .is_plain_http = parts.scheme == "http",
               .rest = std::string(parts.location.substr(server.size()))};
  const bool is_loopback = is_this_machine(authority->host);
  const bool is_looked_up = bare == BareHosts::kRegistry && url.port == http::default_port("http");
  for (const ServiceEntry& service : plan.project.services) {
    const bool is_named = is_looked_up && service.name == authority->host && !plan.registers(service);
    if (is_named || (is_loopback && service.port == url.port)) url.service = &service;
  }
  if (!is_loopback && url.service == nullptr) return std::nullopt;
  return url;
}

Result<std::string> cluster_url(const Plan& plan, const LocalUrl& url, BareHosts bare) {
  if (url.service == nullptr) {
    return fail(
        Error::invalid_argument("in a pod, a loopback address is the pod itself; use an address that the cluster can "
                                "reach, or a reference such as ${{URL}}"));
  }
  const ServiceEntry& service = *url.service;
  if (url.is_plain_http && bare == BareHosts::kRegistry && plan.registers(service))
    return "http://" + service.name + url.rest;
  if (service.health_check == kNoHealthCheck && !plan.is_knative(service)) {
    return fail(Error::invalid_argument("{} gets no Kubernetes Service; give it a health_check", service.name));
  }
  if (!url.is_plain_http || plan.project.mtls) {
    return fail(
        Error::invalid_argument("in the cluster, {} is at {}:80, and only plain HTTP is pointed there automatically; "
                                "use a reference such as ${{URL}}",
                                service.name, plan.host_of(service.name)));
  }
  return "http://" + plan.host_of(service.name) + url.rest;
}

json::value* written_at(json::value& value, std::string_view pointer) {
  boost::system::error_code ignored;
  json::value* found = value.find_pointer(pointer, ignored);
  return found != nullptr && !found->is_null() ? found : nullptr;
}

std::string dotted_key(std::string pointer) {
  std::ranges::replace(pointer, '/', '.');
  return pointer.substr(1);
}

Result<> adapt_provider_urls(const Plan& plan, const std::string& place, json::value& provider) {
  const bool has_keys = std::ranges::any_of(std::array{"/jwt/jwks_url", "/jwt/public_keys", "/jwt/secret"},
                                            [&](const char* key) { return written_at(provider, key) != nullptr; });
  for (const std::string key : {"/jwt/jwks_url", "/forward/url", "/introspection/url", "/jwt/issuer", "/oidc/issuer"}) {
    json::value* written = written_at(provider, key);
    if (written == nullptr || (has_keys && key == "/jwt/issuer")) continue;
    const std::optional<LocalUrl> url = as_local_url(plan, *written, BareHosts::kRegistry);
    // The gateway may call one of its own routes.
    if (!url || (url->service == nullptr && url->port == kServicePort)) continue;
    Result<std::string> adapted = cluster_url(plan, *url, BareHosts::kRegistry);
    if (key.ends_with("issuer")) {
      adapted =
          fail(Error::invalid_argument("the pods cannot reach this issuer, and tokens must name it exactly; {}use its "
                                       "public URL or a reference such as ${{ISSUER}}",
                                       key == "/jwt/issuer" ? "set jwks_url, or " : ""));
    }
    if (!adapted) return fail(std::move(adapted).error().annotate(dotted_key(place + key)));
    *written = *adapted;
  }
  return {};
}

/// Only warns of what it cannot adapt, because a patch may add a container that listens there.
void adapt_address(Plan& plan, const std::string& place, json::value& written) {
  if (json::array* list = written.if_array()) {
    for (json::value& element : *list) adapt_address(plan, place, element);
  }
  const std::optional<LocalUrl> url = as_local_url(plan, written, BareHosts::kDns);
  if (!url) return;
  if (const Result<std::string> adapted = cluster_url(plan, *url, BareHosts::kDns)) {
    written = *adapted;
  } else {
    plan.warnings.insert(fmt::format("{}: {}", dotted_key(place), adapted.error().message()));
  }
}

void adapt_addresses_below(Plan& plan, const std::string& place, json::value& value) {
  constexpr std::string_view kAddressKeys =
      " addresses amqp api_url brokers config database etcd kafka otlp proxy_url redis registry smarthost url ";
  for (std::size_t i = 0; value.is_array() && i < value.get_array().size(); ++i) {
    adapt_addresses_below(plan, fmt::format("{}[{}]", place, i), value.get_array()[i]);
  }
  if (!value.is_object()) return;
  for (auto& member : value.get_object()) {
    const std::string key(member.key());
    // Below these, the keys are the user's own names.
    if (key == "auth" || key == "cookies" || key.ends_with("headers") || key.ends_with("labels") ||
        key.ends_with("query") || key.ends_with("_regex") || key == "stages")
      continue;
    const std::string below = fmt::format("{}/{}", place, key.contains('/') ? "URL" : key);
    if (kAddressKeys.contains(fmt::format(" {} ", key))) adapt_address(plan, below, member.value());
    adapt_addresses_below(plan, below, member.value());
  }
}

/// The settings of an upstream are found by its route's URL.
void adapt_upstream_names(Plan& plan) {
  json::value* upstreams = written_at(plan.written, "/gateway/upstreams");
  if (upstreams == nullptr || !upstreams->is_object()) return;
  json::object renamed;
  for (const auto& member : upstreams->get_object()) {
    const std::string name(member.key());
    const std::optional<LocalUrl> url = as_local_url(plan, json::value(name), BareHosts::kDns);
    renamed[url ? cluster_url(plan, *url, BareHosts::kDns).value_or(name) : name] = member.value();
  }
  *upstreams = std::move(renamed);
}

void adapt_trigger_urls(Plan& plan) {
  for (std::size_t i = 0; i < plan.triggers.size(); ++i) {
    json::value* written = written_at(plan.written, fmt::format("/triggers/{}/url", i));
    if (written == nullptr) continue;
    const json::value before = *written;
    adapt_address(plan, fmt::format("/triggers[{}]/url", i), *written);
    if (*written == before) continue;
    http::Uri& url = plan.triggers[i].url;
    url.host = plan.host_of(as_local_url(plan, before, BareHosts::kDns)->service->name);
    url.port = http::default_port(url.scheme);
  }
}

}  // namespace

Result<> adapt_local_urls(Plan& plan) {
  if (json::value* providers = written_at(plan.written, "/gateway/auth");
      providers != nullptr && providers->is_object()) {
    for (auto& provider : providers->get_object()) {
      Result<> adapted = adapt_provider_urls(plan, "/gateway/auth/" + std::string(provider.key()), provider.value());
      if (!adapted) return adapted;
    }
  }
  for (const char* place : {"/gateway", "/platform", "/telemetry"}) {
    if (json::value* section = written_at(plan.written, place)) adapt_addresses_below(plan, place, *section);
  }
  adapt_upstream_names(plan);
  adapt_trigger_urls(plan);
  return {};
}

}  // namespace skerry::platform::deploy
