// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/trusted_proxies.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "skerry/base/internal/text.h"

namespace skerry::platform::gateway {
namespace {

/// An IPv4 address is mapped into IPv6.
std::optional<std::bitset<128>> bits_of(std::string_view ip) {
  const std::string text = (ip.contains(':') ? "" : "::ffff:") + std::string(ip);
  std::array<unsigned char, 16> bytes{};
  if (ip.find_first_of(".:") == std::string_view::npos || ::inet_pton(AF_INET6, text.c_str(), bytes.data()) != 1) {
    return std::nullopt;
  }
  std::bitset<128> bits;
  for (const unsigned char byte : bytes) bits = bits << 8 | std::bitset<128>(byte);
  return bits;
}

/// Removes surrounding white space, brackets and the port.
std::string_view bare_ip(std::string_view address) {
  address = trim(address);
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  return std::ranges::count(address, ':') == 1 ? address.substr(0, address.find(':')) : address;
}

}  // namespace

Result<TrustedProxies> TrustedProxies::parse(const std::vector<std::string>& entries) {
  TrustedProxies proxies;
  for (const std::string& entry : entries) {
    const std::string_view ip = std::string_view(entry).substr(0, entry.find('/'));
    const std::optional<std::bitset<128>> address = bits_of(ip);
    const std::size_t width = ip.contains(':') ? 128 : 32;
    std::size_t length = width;
    bool valid_length = true;
    if (ip.size() < entry.size()) {
      const char* end = entry.data() + entry.size();
      const auto [stop, error] = std::from_chars(entry.data() + ip.size() + 1, end, length);
      valid_length = error == std::errc() && stop == end && length <= width;
    }
    if (!address || !valid_length) {
      return fail(
          Error::invalid_argument("expected an IP address or a CIDR range such as 10.0.0.0/8, got \"{}\"", entry));
    }
    proxies.ranges_.push_back({*address, width - length});
  }
  return proxies;
}

bool TrustedProxies::contains(std::string_view address) const {
  const std::optional<std::bitset<128>> bits = bits_of(bare_ip(address));
  return bits && std::ranges::any_of(
                     ranges_, [&](const Range& range) { return ((*bits ^ range.address) >> range.host_bits).none(); });
}

std::string_view TrustedProxies::client_of(std::string_view list) const {
  std::string_view client;
  while (true) {
    const std::size_t comma = list.rfind(',');
    const std::string_view hop = bare_ip(list.substr(comma + 1));  // npos + 1 is 0
    if (!bits_of(hop)) return client;
    client = hop;
    if (comma == std::string_view::npos || !contains(hop)) return client;
    list = list.substr(0, comma);
  }
}

}  // namespace skerry::platform::gateway
