// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/proxy.h"

#include <netinet/in.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <cstring>

#include "skerry/base/encoding.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/internal/characters.h"

namespace skerry::http {
namespace {

constexpr std::string_view kHttpScheme = "http://";
constexpr std::uint16_t kDefaultProxyPort = 80;

/// The bytes of an IP address, 4 or 16; empty for a name.
std::string address_bytes(std::string_view host) {
  const Result<net::Address> address = net::Address::from_ip(std::string(host), 0);
  if (!address) return {};
  if (address->family() == AF_INET) {
    const auto* v4 = reinterpret_cast<const sockaddr_in*>(address->data());
    return {reinterpret_cast<const char*>(&v4->sin_addr), sizeof v4->sin_addr};
  }
  const auto* v6 = reinterpret_cast<const sockaddr_in6*>(address->data());
  return {reinterpret_cast<const char*>(&v6->sin6_addr), sizeof v6->sin6_addr};
}

/// Whether the host is an address in a CIDR range such as "10.0.0.0/8".
bool is_in_network(std::string_view host, std::string_view network) {
  const std::size_t slash = network.find('/');
  const std::string inside = address_bytes(host);
  const std::string base = address_bytes(network.substr(0, slash));
  std::size_t bits = 0;
  const std::string_view length = network.substr(slash + 1);
  if (std::from_chars(length.data(), length.data() + length.size(), bits).ec != std::errc()) return false;
  if (inside.empty() || inside.size() != base.size() || bits > base.size() * 8) return false;
  if (inside.compare(0, bits / 8, base, 0, bits / 8) != 0) return false;
  const std::size_t rest = bits % 8;
  if (rest == 0) return true;
  const auto differs = static_cast<unsigned char>(inside[bits / 8] ^ base[bits / 8]);
  return differs >> (8 - rest) == 0;
}

/// Whether an entry of ProxyOptions::direct matches this server.
bool is_meant(std::string_view entry, const Authority& server, std::uint16_t port) {
  if (entry == "*") return true;
  if (entry.find('/') != std::string_view::npos) return is_in_network(server.host, entry);
  if (entry.starts_with('.')) entry.remove_prefix(1);
  // An IPv6 address may omit its brackets, in which case it has no port.
  Result<Authority> meant = Authority::parse(entry);
  if (!meant) meant = Authority{.host = std::string(entry), .port = std::nullopt};
  if (meant->port && *meant->port != port) return false;
  if (server.host == meant->host) return true;
  const bool is_domain = address_bytes(server.host).empty();
  return is_domain && server.host.size() > meant->host.size() && server.host.ends_with(meant->host) &&
         server.host[server.host.size() - meant->host.size() - 1] == '.';
}

/// Reads an environment variable by its lowercase or uppercase name; empty if unset.
std::string variable(const char* lower, const char* capitals) {
  // The environment is not changed while the process runs.
  const char* value = std::getenv(lower);                                      // NOLINT(concurrency-mt-unsafe)
  if (value == nullptr && capitals != nullptr) value = std::getenv(capitals);  // NOLINT(concurrency-mt-unsafe)
  return value == nullptr ? std::string() : std::string(value);
}

}  // namespace

Result<Proxy> Proxy::parse(std::string_view url) {
  const Url parts = Url::unencoded(url);
  const auto refuse = [&](std::string_view why) {
    return fail(Error::invalid_argument("invalid proxy URL \"{}\": {}", parts.login ? parts.location : url, why));
  };
  if (url.contains("://") && !url.starts_with(kHttpScheme))
    return refuse("only http:// is supported between client and proxy");
  std::string_view rest = parts.location;
  if (rest.ends_with('/')) rest.remove_suffix(1);
  Proxy proxy;
  if (parts.login) {
    const std::optional<std::string> credentials = percent_decode(*parts.login);
    if (!credentials) return refuse("invalid percent-encoding in the user name or password");
    proxy.authorization = "Basic " + base64_encode(*credentials);
  }
  Result<Authority> authority = Authority::parse(rest);
  if (!authority) return refuse(authority.error().message());
  proxy.address = {std::move(authority->host), authority->port.value_or(kDefaultProxyPort)};
  return proxy;
}

const Proxy* ProxyOptions::choose(bool https_scheme, const Authority& server) const {
  const std::optional<Proxy>& proxy = https_scheme ? https : http;
  if (!proxy) return nullptr;
  const std::uint16_t port = server.port.value_or(default_port(https_scheme ? "https" : "http"));
  const bool goes_direct =
      std::ranges::any_of(direct, [&](const std::string& entry) { return is_meant(entry, server, port); });
  return goes_direct ? nullptr : &*proxy;
}

Result<ProxyOptions> proxies_from_environment() {
  ProxyOptions options{.direct = {"localhost", "127.0.0.0/8", "::1"}};
  const std::string all = variable("all_proxy", "ALL_PROXY");
  for (const bool https : {false, true}) {
    std::string url = https ? variable("https_proxy", "HTTPS_PROXY") : variable("http_proxy", nullptr);
    if (url.empty()) url = all;
    if (url.empty()) continue;
    Result<Proxy> proxy = Proxy::parse(url);
    if (!proxy) return fail(std::move(proxy));
    (https ? options.https : options.http) = *std::move(proxy);
  }
  std::string excepted = variable("no_proxy", "NO_PROXY");
  std::ranges::replace(excepted, ' ', ',');
  for (std::string_view rest = excepted; !rest.empty();) {
    if (const std::string_view entry = take_until(rest, ','); !entry.empty()) options.direct.emplace_back(entry);
  }
  return options;
}

}  // namespace skerry::http
