// SPDX-License-Identifier: Apache-2.0
//
// TrustedProxies: the load balancers whose X-Forwarded-* headers the gateway believes.
//
//   Result<TrustedProxies> proxies = TrustedProxies::parse({"10.0.0.0/8", "::1"});
//   proxies->client_of("198.51.100.1, 203.0.113.9, 10.0.0.2");      // "203.0.113.9"
//
// Immutable, and so thread-safe.
#pragma once

#include <bitset>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform::gateway {

class TrustedProxies {
 public:
  /// Each entry is an IPv4 or IPv6 address or CIDR range. INVALID_ARGUMENT names an entry that is not.
  static Result<TrustedProxies> parse(const std::vector<std::string>& entries);

  bool empty() const { return ranges_.empty(); }
  /// `address` may have a port. An IPv4-mapped IPv6 address counts as its IPv4 address.
  bool contains(std::string_view address) const;
  /// The rightmost address of an X-Forwarded-For list that is not a trusted proxy, without its port: the client may
  /// have made up everything to the left. Stops at an entry that is no address. The result is a part of `list`.
  std::string_view client_of(std::string_view list) const;

 private:
  struct Range {
    std::bitset<128> address;
    std::size_t host_bits = 0;
  };
  std::vector<Range> ranges_;
};

}  // namespace skerry::platform::gateway
