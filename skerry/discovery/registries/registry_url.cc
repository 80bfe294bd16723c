// SPDX-License-Identifier: Apache-2.0
#include "skerry/discovery/registries/registry_url.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "skerry/base/internal/saved_text.h"
#include "skerry/base/json.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/etcd/connect.h"
#include "skerry/http/uri.h"

namespace skerry::discovery {

Result<RegistryUrl> RegistryUrl::parse(std::string_view text) {
  const std::size_t colon = text.find("://");
  if (colon == std::string_view::npos) return fail(Error::invalid_argument("expected SCHEME://HOST:PORT"));
  RegistryUrl url{.scheme = std::string(text.substr(0, colon))};
  text.remove_prefix(colon + 3);
  // Before the query is split off, because a password may contain a question mark.
  if (text.contains('@')) {
    return fail(Error::invalid_argument("a registry URL cannot hold credentials; use token_file, and %40 for an @"));
  }
  if (const std::size_t mark = text.find('?'); mark != std::string_view::npos) {
    const Result<http::Query> query = http::Query::parse(text.substr(mark + 1));
    if (!query) return fail(Error::invalid_argument("the parameters after the ? are malformed"));
    for (const auto& [name, value] : query->parameters()) url.parameters[name] = value;
    text = text.substr(0, mark);
  }
  if (const std::size_t slash = text.find('/'); slash != std::string_view::npos) {
    url.path = text.substr(slash + 1);
    if (url.path.ends_with('/')) url.path.pop_back();
    text = text.substr(0, slash);
  }
  while (!text.empty()) {
    std::string_view server = text.substr(0, text.find(','));
    text.remove_prefix(std::min(text.size(), server.size() + 1));
    while (server.starts_with(' ')) server.remove_prefix(1);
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
  text->erase(text->find_last_not_of(" \t\n") + 1);
  text->erase(0, text->find_first_not_of(" \t\n"));
  return text;
}

}  // namespace skerry::discovery
