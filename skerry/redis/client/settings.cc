// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/client/settings.h"

#include <map>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/base/internal/url.h"
#include "skerry/http/uri.h"

namespace skerry::redis::internal {
namespace {

std::unexpected<Error> invalid_url(std::string_view problem) {
  return fail(Error::invalid_argument("invalid Redis URL: {}", problem));
}

void set_unless_given(std::string& option, std::string_view encoded) {
  if (option.empty()) option = http::percent_decode(encoded).value_or("");
}

Result<> read_parameters(std::string_view query, ClientOptions& options, std::string& database) {
  std::string protocol;
  const std::map<std::string_view, std::string*> parameters{{"db", &database},
                                                            {"ca", &options.tls.ca},
                                                            {"cert", &options.tls.certificate.chain},
                                                            {"key", &options.tls.certificate.key},
                                                            {"server_name", &options.tls.server_name},
                                                            {"protocol", &protocol},
                                                            {"sentinel_user", &options.sentinel_user},
                                                            {"sentinel_password", &options.sentinel_password}};
  while (!query.empty()) {
    std::string_view value = take_until(query, '&');
    const auto found = parameters.find(take_until(value, '='));
    if (found == parameters.end()) {
      return invalid_url(
          "unknown parameter; expected db, ca, cert, key, server_name, protocol, sentinel_user or sentinel_password");
    }
    set_unless_given(*found->second, value);
  }
  if (!protocol.empty() && protocol != "2" && protocol != "3") return invalid_url("protocol must be 2 or 3");
  if (protocol == "2") options.resp3 = false;
  return {};
}

Result<> read_hosts(std::string_view hosts, Settings& settings) {
  do {
    std::string host(take_until(hosts, ','));
    if (!host.contains(':') || host.ends_with(']')) {
      host += settings.deployment == Deployment::kSentinel ? ":26379" : ":6379";
    }
    Result<net::HostPort> address = net::HostPort::parse(host);
    if (!address || address->host.empty()) {
      return invalid_url("expected HOST or HOST:PORT; percent-encode special characters in the password");
    }
    settings.seeds.push_back(*std::move(address));
  } while (!hosts.empty());
  if (settings.seeds.size() > 1 && settings.deployment == Deployment::kStandalone) {
    return invalid_url("several hosts need redis+cluster:// or redis+sentinel://");
  }
  return {};
}

Result<> read_url(std::string_view url, Settings& settings) {
  if (!http::percent_decode(url)) return invalid_url("write a percent sign as %25");
  const Url parts(url);
  std::string_view variant = parts.scheme;
  std::string_view path = parts.path;
  if (variant == "unix") variant = "redis+unix";
  const std::string_view scheme = take_until(variant, '+');
  settings.uses_tls = scheme == "rediss" || scheme == "valkeys";
  if (variant == "cluster") settings.deployment = Deployment::kCluster;
  if (variant == "sentinel") settings.deployment = Deployment::kSentinel;
  const bool is_known = variant.empty() || variant == "unix" || settings.deployment != Deployment::kStandalone;
  if (!is_known || (scheme != "redis" && scheme != "valkey" && !settings.uses_tls)) {
    return invalid_url("expected redis://, redis+cluster://, redis+sentinel:// or redis+unix://, or rediss for TLS");
  }

  set_unless_given(settings.options.user, parts.user);
  set_unless_given(settings.options.password, parts.password);
  if (variant == "unix") {
    if (!parts.hosts.empty() || path.empty()) return invalid_url("expected redis+unix:///PATH");
    settings.seeds.push_back({"unix:/" + http::percent_decode(std::exchange(path, {})).value_or("")});
  } else if (Result<> read = read_hosts(parts.hosts, settings); !read) {
    return read;
  }
  if (settings.deployment == Deployment::kSentinel) {
    set_unless_given(settings.primary_name, take_until(path, '/'));
    if (settings.primary_name.empty()) return invalid_url("expected redis+sentinel://HOSTS/PRIMARY_NAME");
  }

  std::string database(path);
  const std::string given_name = settings.options.tls.server_name;
  if (Result<> read = read_parameters(parts.query, settings.options, database); !read) return read;
  if (!settings.uses_tls && settings.options.tls.server_name != given_name) {
    return invalid_url("server_name is set, so the scheme must start with rediss");
  }
  const auto number = parse_number<unsigned>(database.empty() ? "0" : database);
  if (!number) return invalid_url("the database must be a number");
  if (*number != 0 && settings.deployment == Deployment::kCluster) return invalid_url("a cluster has only database 0");
  settings.database = *number;
  return {};
}

}  // namespace

Result<std::shared_ptr<Settings>> parse_settings(ClientOptions options) {
  if (options.timeout.count() <= 0 || options.idle_timeout.count() <= 0) {
    return fail(Error::invalid_argument("the timeout and idle_timeout of a Redis client must be positive"));
  }
  options.timeout = std::min<std::chrono::milliseconds>(options.timeout, std::chrono::years(1));
  options.idle_timeout = std::min<std::chrono::milliseconds>(options.idle_timeout, std::chrono::years(1));
  options.tls.protocols.clear();
  auto settings = std::make_shared<Settings>();
  settings->options = std::move(options);
  if (Result<> read = read_url(settings->options.url, *settings); !read) return fail(std::move(read));
  const net::TlsClientOptions& tls = settings->options.tls;
  if (!settings->uses_tls && (!tls.ca.empty() || !tls.certificate.chain.empty())) {
    return invalid_url("TLS certificates are set, so the scheme must start with rediss");
  }
  return settings;
}

}  // namespace skerry::redis::internal
