// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/connect.h"

#include <utility>

#include "skerry/base/ids.h"
#include "skerry/base/internal/text.h"
#include "skerry/grpc/client.h"
#include "skerry/net/address.h"

namespace skerry::etcd {
namespace {

constexpr std::string_view kHttp = "http://";
constexpr std::string_view kHttps = "https://";

Result<EndpointAddress> parse_endpoint(std::string_view text) {
  std::string_view address = text;
  const bool https = address.starts_with(kHttps);
  if (https) {
    address.remove_prefix(kHttps.size());
  } else if (address.starts_with(kHttp)) {
    address.remove_prefix(kHttp.size());
  }
  if (address.ends_with('/')) address.remove_suffix(1);
  Result<net::HostPort> parsed = net::HostPort::parse(address);
  if (!parsed) return fail(Error::invalid_argument("invalid etcd endpoint: {}", parsed.error().message()));
  return EndpointAddress{.target = parsed->to_string(), .https = https};
}

}  // namespace

Result<std::vector<EndpointAddress>> parse_endpoints(std::string_view list) {
  std::vector<EndpointAddress> endpoints;
  while (true) {
    const std::size_t comma = list.find(',');
    Result<EndpointAddress> endpoint = parse_endpoint(trim(list.substr(0, comma)));
    // The parser's error would quote the password.
    if (!endpoint && list.contains('@')) {
      return fail(Error::invalid_argument("an etcd URL cannot hold credentials; use --etcd-user or SKERRY_ETCD_USER"));
    }
    if (!endpoint) return fail(std::move(endpoint));
    if (endpoints.size() == kMaxEndpoints) {
      return fail(Error::invalid_argument("too many etcd endpoints: the limit is {}", kMaxEndpoints));
    }
    endpoints.push_back(*std::move(endpoint));
    if (comma == std::string_view::npos) return endpoints;
    list.remove_prefix(comma + 1);
  }
}

Result<std::shared_ptr<Client>> connect(ConnectOptions options) {
  if (!options.tls) options.tls = net::TlsClient::with_system_authorities();
  std::vector<Client::Endpoint> endpoints;
  for (const std::string& list : options.endpoints) {
    Result<std::vector<EndpointAddress>> parsed = parse_endpoints(list);
    if (!parsed) return fail(std::move(parsed));
    for (const auto& [target, https] : *parsed) {
      grpc::ChannelOptions channel{.receive_message_bytes_max = kMaxResponseBytes,
                                   .tls = https ? options.tls : nullptr,
                                   .keepalive_interval = kKeepaliveInterval,
                                   .keepalive_timeout = kKeepaliveTimeout,
                                   .connect_backoff = {.max = kReconnectMax}};
      endpoints.push_back({.name = target, .channel = grpc::Channel::create(target, std::move(channel))});
    }
  }
  if (endpoints.empty()) return fail(Error::invalid_argument("no etcd endpoint is configured"));
  if (endpoints.size() > kMaxEndpoints) {
    return fail(Error::invalid_argument("too many etcd endpoints: the limit is {}", kMaxEndpoints));
  }
  if (options.shuffle_endpoints) {
    for (std::size_t i = endpoints.size() - 1; i > 0; --i) std::swap(endpoints[i], endpoints[random_below(i + 1)]);
  }
  if (!options.user.empty()) {
    const std::size_t colon = options.user.find(':');
    if (colon == 0 || colon == std::string::npos) {
      return fail(Error::invalid_argument("invalid etcd user: expected name:password"));
    }
    options.client.user = options.user.substr(0, colon);
    options.client.password = options.user.substr(colon + 1);
  }
  return std::make_shared<Client>(std::move(endpoints), std::move(options.client));
}

}  // namespace skerry::etcd
