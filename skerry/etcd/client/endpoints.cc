// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/connect.h"
#include "skerry/net/address.h"

namespace skerry::etcd {
namespace {

std::string_view trimmed(std::string_view text) {
  const std::size_t begin = text.find_first_not_of(" \t");
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(" \t") - begin + 1);
}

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
  if (!parsed) return fail(Error::invalid_argument("not a registry's address: {}", parsed.error().message()));
  return EndpointAddress{.target = parsed->to_string(), .https = https};
}

}  // namespace

Result<std::vector<EndpointAddress>> parse_endpoints(std::string_view list) {
  std::vector<EndpointAddress> endpoints;
  while (true) {
    const std::size_t comma = list.find(',');
    Result<EndpointAddress> endpoint = parse_endpoint(trimmed(list.substr(0, comma)));
    if (!endpoint) return fail(std::move(endpoint));
    if (endpoints.size() == kMaxEndpoints) {
      return fail(Error::invalid_argument("more than {} endpoints", kMaxEndpoints));
    }
    endpoints.push_back(*std::move(endpoint));
    if (comma == std::string_view::npos) return endpoints;
    list.remove_prefix(comma + 1);
  }
}

}  // namespace skerry::etcd
