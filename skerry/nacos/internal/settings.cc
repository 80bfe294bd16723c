// SPDX-License-Identifier: Apache-2.0
#include "skerry/nacos/internal/settings.h"

#include <algorithm>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"

namespace skerry::nacos {
namespace {

constexpr std::uint16_t kNacosPort = 8848;

Result<> check_word(std::string_view parameter, std::string_view word, std::string_view signs) {
  const auto is_allowed = [&](char c) {
    return (to_lower(c) >= 'a' && to_lower(c) <= 'z') || (c >= '0' && c <= '9') || signs.contains(c);
  };
  if (!word.empty() && std::ranges::all_of(word, is_allowed)) return {};
  return fail(Error::invalid_argument("{}: expected letters, digits or any of \"{}\"", parameter, signs));
}

Result<> read_names(const http::internal::ServerUrl& url, Settings& settings) {
  // In naming, the empty namespace is a separate one, which Nacos's own clients never use.
  settings.namespace_id = url.parameter("namespace").empty() ? "public" : url.parameter("namespace");
  settings.group = url.parameter("group", "DEFAULT_GROUP");
  settings.cluster = url.parameter("cluster", "DEFAULT");
  Result<> checked = check_word("namespace", settings.namespace_id, "-_");
  if (checked) checked = check_word("group", settings.group, "-_.:");
  if (checked) checked = check_word("cluster", settings.cluster, "-");
  const std::string clusters = url.parameter("called_clusters");
  for (std::string_view rest = clusters; checked && !rest.empty();) {
    const std::string_view cluster = trim(take_until(rest, ','), " ");
    settings.called_clusters.emplace(cluster);
    checked = check_word("called_clusters", cluster, "-_");
  }
  settings.client_ip = url.parameter("client_ip");
  settings.gray_tag = url.parameter("gray_tag");
  const std::string labels = url.parameter("gray_labels");
  for (std::string_view rest = labels; !rest.empty();) {
    std::string_view value = take_until(rest, ',');
    const std::string_view name = trim(take_until(value, '='), " ");
    if (name.empty() || value.empty()) return fail(Error::invalid_argument("gray_labels: expected NAME=VALUE,..."));
    settings.gray_labels.emplace(name, value);
  }
  return checked;
}

}  // namespace

Result<Settings> Settings::from(http::internal::ServerUrl url,
                                const http::internal::ServerUrl::Environment& environment) {
  Result<> known = url.allow_only({"namespace", "group", "cluster", "called_clusters", "username", "password_file",
                                   "ca_file", "cert_file", "key_file", "http_tls", "grpc_offset", "context_path",
                                   "timeout", "client_ip", "gray_tag", "gray_labels"});
  if (!known) return fail(std::move(known));
  if (url.servers.empty() || (!url.path.empty() && url.path != "nacos")) {
    return fail(Error::invalid_argument("expected {}://HOST:PORT,...?namespace=ID&group=NAME", url.scheme));
  }
  url.set_default_port(kNacosPort);
  Settings settings{.servers = url.servers};
  if (Result<> read = read_names(url, settings); !read) return fail(std::move(read));
  const std::string path = url.parameter("context_path", "nacos");
  if (!trim(path, "/").empty()) settings.context_path = "/" + std::string(trim(path, "/"));
  const std::optional<int> offset = parse_number<int>(url.parameter("grpc_offset", "1000"));
  for (const net::HostPort& server : settings.servers) {
    if (offset && *offset > -server.port && *offset <= 65'535 - server.port) continue;
    return fail(Error::invalid_argument("grpc_offset: expected the gRPC port minus the HTTP port {}", server.port));
  }
  settings.grpc_offset = *offset;
  const Result<std::chrono::milliseconds> timeout = url.duration("timeout", settings.timeout);
  if (!timeout) return fail(timeout.error());
  settings.timeout = *timeout;
  Result<std::shared_ptr<net::TlsClient>> tls = url.tls_by_scheme();
  if (!tls) return fail(std::move(tls));
  settings.tls = *std::move(tls);
  const std::string http_tls = url.parameter("http_tls", settings.tls ? "true" : "false");
  settings.has_http_tls = http_tls == "true" && settings.tls;
  if (!settings.has_http_tls && http_tls != "false") {
    return fail(Error::invalid_argument("http_tls: expected false, or true with nacos+https://"));
  }
  Result<http::internal::ServerLogin> login = url.login("NACOS", environment);
  if (!login) return fail(std::move(login));
  settings.login = *std::move(login);
  return settings;
}

}  // namespace skerry::nacos
