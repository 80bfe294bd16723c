// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/registry_url.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url_parts.h"
#include "skerry/base/json.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"

namespace skerry::discovery {

Result<RegistryUrl> RegistryUrl::parse(std::string_view text) {
  std::optional<UrlParts> parts = split_url(text);
  if (!parts) return fail(Error::invalid_argument("expected SCHEME://HOST:PORT"));
  RegistryUrl url{.scheme = std::string(parts->scheme)};
  // Not only in the authority, because a password may contain a slash or a question mark.
  if (text.substr(url.scheme.size()).contains('@')) {
    return fail(Error::invalid_argument("a registry URL cannot hold credentials; use token_file, and %40 for an @"));
  }
  const Result<http::Query> query = http::Query::parse(parts->query);
  if (!query) return fail(Error::invalid_argument("the parameters after the ? are malformed"));
  for (const auto& [name, value] : query->parameters()) url.parameters[name] = value;
  url.path = parts->path;
  if (url.path.ends_with('/')) url.path.pop_back();
  while (!parts->authority.empty()) {
    const std::string_view server = trim_start(take_until(parts->authority, ','), " ");
    const Result<http::Authority> authority = http::Authority::parse(server);
    if (!authority || authority->host.empty() || url.path.contains("//")) {
      return fail(
          Error::invalid_argument("expected {}://HOST:PORT,HOST:PORT, got the address \"{}\"", url.scheme, server));
    }
    url.servers.push_back({.host = authority->host, .port = authority->port.value_or(0)});
  }
  if (url.servers.size() > etcd::kMaxEndpoints) {
    return fail(Error::invalid_argument("expected at most {} addresses", etcd::kMaxEndpoints));
  }
  return url;
}

Result<> RegistryUrl::allow_only(std::initializer_list<std::string_view> names) const {
  for (const auto& [name, value] : parameters) {
    if (std::ranges::find(names, name) != names.end()) continue;
    return fail(Error::invalid_argument("unknown parameter {}; {}:// takes {}", name, scheme, fmt::join(names, ", ")));
  }
  return {};
}

std::string RegistryUrl::parameter(const std::string& name, std::string fallback) const {
  const auto at = parameters.find(name);
  if (at == parameters.end()) return fallback;
  return at->second;
}

void RegistryUrl::set_default_port(std::uint16_t port) {
  for (net::HostPort& server : servers) {
    if (server.port == 0) server.port = port;
  }
}

Result<ServiceLimit> RegistryUrl::service_limit() const {
  if (!parameters.contains("max_services")) return ServiceLimit();
  const Result<std::uint32_t> count = parse_json<std::uint32_t>(parameter("max_services"));
  if (!count || *count == 0) return fail(Error::invalid_argument("max_services: expected a whole number from 1"));
  return ServiceLimit{*count};
}

Result<std::shared_ptr<net::TlsClient>> RegistryUrl::tls() const {
  net::TlsClientOptions options{.protocols = {"http/1.1"}};
  for (const auto& [name, text] :
       {std::pair("ca_file", &options.ca), std::pair("cert_file", &options.certificate.chain),
        std::pair("key_file", &options.certificate.key)}) {
    if (parameter(name).empty()) continue;
    Result<std::string> read = read_registry_file(parameter(name));
    if (!read) return fail(std::move(read).error().annotate(name));
    // The path rather than the text, so that the client follows the file.
    *text = parameter(name);
  }
  return net::TlsClient::make(std::move(options));
}

Result<std::string> read_registry_file(const std::string& path) {
  disk::PosixDisk disk;
  const Result<std::uint64_t> size = disk.size(path);
  if (!size) return fail(size.error());
  if (*size > kMaxJsonBytes) return fail(Error::resource_exhausted("{} has more than {} bytes", path, kMaxJsonBytes));
  const Result<std::string> bytes = disk.read(path, 0, *size);
  return bytes ? decode_saved_text(*bytes) : bytes;
}

Result<std::string> read_token_file(const std::string& path) {
  Result<std::string> text = read_registry_file(path);
  if (!text) return text;
  return std::string(trim(*text, " \t\n"));
}

}  // namespace skerry::discovery
