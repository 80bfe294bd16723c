// SPDX-License-Identifier: Apache-2.0
//
// TrustedProxies lists the load balancers whose X-Forwarded-* headers the gateway trusts.
//
//   Result<TrustedProxies> proxies = TrustedProxies::parse({"10.0.0.0/8", "::1"});
//   proxies->client_of("198.51.100.1, 203.0.113.9, 10.0.0.2");      // "203.0.113.9"
//
// Immutable and therefore thread-safe.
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
  /// Parses IPv4 and IPv6 addresses and CIDR ranges. Fails with INVALID_ARGUMENT, naming the invalid entry.
  static Result<TrustedProxies> parse(const std::vector<std::string>& entries);

  bool empty() const { return ranges_.empty(); }
  /// `address` may have a port. An IPv4-mapped IPv6 address counts as its IPv4 address.
  bool contains(std::string_view address) const;
  /// Returns the rightmost address in an X-Forwarded-For list that is not a trusted proxy, without its port. The client
  /// may have forged everything to its left. Stops at an entry that is not an address. The result points into `list`.
  std::string_view client_of(std::string_view list) const;

 private:
  struct Range {
    std::bitset<128> address;
    std::size_t host_bits = 0;
  };
  std::vector<Range> ranges_;
};

}  // namespace skerry::platform::gateway
