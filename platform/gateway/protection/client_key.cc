// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/protection/client_key.h"

#include <arpa/inet.h>

#include <functional>

namespace skerry::platform::gateway {
namespace {

/// What precedes an IPv4 address in ::ffff:0:0/96, and in 64:ff9b::/96, which translators use (RFC 6052).
constexpr std::string_view kMappedPrefix("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
constexpr std::string_view kTranslatedPrefix("\0\x64\xff\x9b\0\0\0\0\0\0\0\0", 12);

}  // namespace

ClientNetwork::ClientNetwork(const std::string& address) : bytes_(address) {
  if (!address.contains(':') || ::inet_pton(AF_INET6, address.c_str(), ipv6_.data()) != 1) return;
  const std::string_view raw(ipv6_.data(), ipv6_.size());
  is_ipv6_ = !raw.starts_with(kMappedPrefix) && !raw.starts_with(kTranslatedPrefix);
  bytes_ = is_ipv6_ ? raw.substr(0, 8) : ::inet_ntop(AF_INET, &ipv6_[kMappedPrefix.size()], ipv4_.data(), sizeof ipv4_);
}

ClientKey client_key_of(const std::string& address) {
  return std::hash<std::string_view>()(ClientNetwork(address).bytes());
}

}  // namespace skerry::platform::gateway
