// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/server_url.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/base/internal/quantity.h"
#include "skerry/base/internal/saved_text.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/base/json.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/http/uri.h"

namespace skerry::http::internal {

Result<ServerUrl> ServerUrl::parse(std::string_view text) {
  constexpr std::size_t kMaxServers = 64;
  Url parts(text);
  if (parts.scheme.empty()) return fail(Error::invalid_argument("expected SCHEME://HOST:PORT"));
  ServerUrl url{.scheme = std::string(parts.scheme)};
  if (Url::unencoded(text).login) {
    return fail(
        Error::invalid_argument("the URL cannot hold credentials; use token_file or password_file, and %40 for an @"));
  }
  const Result<Query> query = Query::parse(parts.query);
  if (!query) return fail(Error::invalid_argument("the parameters after the ? are malformed"));
  for (const auto& [name, value] : query->parameters()) url.parameters[name] = value;
  url.path = parts.path;
  if (url.path.ends_with('/')) url.path.pop_back();
  while (!parts.authority.empty()) {
    const std::string_view server = trim_start(take_until(parts.authority, ','), " ");
    const Result<Authority> authority = Authority::parse(server);
    if (!authority || authority->host.empty() || url.path.contains("//")) {
      return fail(
          Error::invalid_argument("expected {}://HOST:PORT,HOST:PORT, got the address \"{}\"", url.scheme, server));
    }
    url.servers.push_back({.host = authority->host, .port = authority->port.value_or(0)});
  }
  if (url.servers.size() > kMaxServers) {
    return fail(Error::invalid_argument("expected at most {} addresses", kMaxServers));
  }
  return url;
}

Result<> ServerUrl::allow_only(std::initializer_list<std::string_view> names) const {
  for (const auto& [name, value] : parameters) {
    if (std::ranges::find(names, name) != names.end()) continue;
    return fail(Error::invalid_argument("unknown parameter {}; {}:// takes {}", name, scheme, fmt::join(names, ", ")));
  }
  return {};
}

std::string ServerUrl::parameter(const std::string& name, std::string fallback) const {
  const auto at = parameters.find(name);
  if (at == parameters.end()) return fallback;
  return at->second;
}

void ServerUrl::set_default_port(std::uint16_t port) {
  for (net::HostPort& server : servers) {
    if (server.port == 0) server.port = port;
  }
}

Result<std::chrono::milliseconds> ServerUrl::duration(const std::string& name,
                                                      std::chrono::milliseconds fallback) const {
  if (!parameters.contains(name)) return fallback;
  const std::optional<std::chrono::milliseconds> read = parse_flag_duration(parameter(name), std::chrono::hours(1));
  if (read && read->count() > 0) return *read;
  return fail(Error::invalid_argument("{}: expected a duration from 1ms to 1h, such as 5s", name));
}

Result<ServerLogin> ServerUrl::login(const std::string& prefix, const Environment& environment) const {
  const auto variable = [&](const char* name) { return environment ? environment(prefix + name).value_or("") : ""; };
  ServerLogin found{parameter("username", variable("_USERNAME")), variable("_PASSWORD"), parameter("password_file")};
  if (!found.password_file.empty()) {
    Result<std::string> read = read_token_file(found.password_file);
    if (!read) return fail(std::move(read).error().annotate("password_file"));
    found.password = *std::move(read);
  }
  if (found.username.empty() && !found.password.empty()) {
    return fail(Error::invalid_argument("there is a password but no user; set {}_USERNAME", prefix));
  }
  return found;
}

Task<std::string> ServerLogin::current_password() const {
  if (password_file.empty()) co_return std::string(password);
  Result<std::string> read = co_await blocking([file = password_file] { return read_token_file(file); }).result();
  if (!read) co_return Error::unavailable("password_file: {}", read.error().message());
  co_return *std::move(read);
}

Result<std::shared_ptr<net::TlsClient>> ServerUrl::tls_by_scheme() const {
  if (scheme.ends_with("+https")) return tls();
  for (const char* name : {"ca_file", "cert_file", "key_file"}) {
    if (parameters.contains(name)) return fail(Error::invalid_argument("{} needs {}+https://", name, scheme));
  }
  return nullptr;
}

Result<std::shared_ptr<net::TlsClient>> ServerUrl::tls() const {
  net::TlsClientOptions options{.protocols = {"http/1.1"}};
  for (const auto& [name, text] :
       {std::pair("ca_file", &options.ca), std::pair("cert_file", &options.certificate.chain),
        std::pair("key_file", &options.certificate.key)}) {
    if (parameter(name).empty()) continue;
    Result<std::string> read = read_edited_file(parameter(name));
    if (!read) return fail(std::move(read).error().annotate(name));
    // The path rather than the text, so that the client follows the file.
    *text = parameter(name);
  }
  return net::TlsClient::make(std::move(options));
}

Result<std::string> read_edited_file(const std::string& path) {
  disk::PosixDisk disk;
  const Result<std::uint64_t> size = disk.size(path);
  if (!size) return fail(size.error());
  if (*size > kMaxJsonBytes) return fail(Error::resource_exhausted("{} has more than {} bytes", path, kMaxJsonBytes));
  const Result<std::string> bytes = disk.read(path, 0, *size);
  return bytes ? decode_saved_text(*bytes) : bytes;
}

Result<std::string> read_token_file(const std::string& path) {
  Result<std::string> text = read_edited_file(path);
  if (!text) return text;
  return std::string(trim(*text, " \t\n"));
}

}  // namespace skerry::http::internal
