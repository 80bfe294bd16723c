// SPDX-License-Identifier: Apache-2.0
//
// Limits and protections tell clients apart, so that what one of them does takes nothing away from the others.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "platform/gateway/protection/mechanism.h"

namespace skerry::platform::gateway {

/// The part of an IP address that tells clients apart: all of an IPv4 address, also inside an IPv6 address, and
/// otherwise the /64, because one subscriber has at least that.
class ClientNetwork {
 public:
  /// `address` must outlive this.
  explicit ClientNetwork(const std::string& address);
  ClientNetwork(const ClientNetwork&) = delete;
  ClientNetwork& operator=(const ClientNetwork&) = delete;

  /// Text for IPv4, and eight raw bytes for IPv6.
  std::string_view bytes() const { return bytes_; }
  bool is_ipv6() const { return is_ipv6_; }

 private:
  std::string_view bytes_;
  bool is_ipv6_ = false;
  std::array<char, 16> ipv6_{};
  std::array<char, sizeof "255.255.255.255"> ipv4_{};
};

/// A hash of the client's network.
using ClientKey = std::uint64_t;
inline constexpr ClientKey kNoClient = 0;
inline constexpr ClientKey kEveryClient = 1;

ClientKey client_key_of(const std::string& address);

/// Tells the operator whom the mechanism keeps away from the instance, or did so last.
inline void show_affected_clients(Mechanism& mechanism, bool only_one) {
  mechanism.set_detail("affects", only_one ? "one client" : "all clients");
}

/// FNV-1a with its high bits folded in, in 32 bits. A change would move users between releases and instances.
inline std::uint64_t sticky_hash(std::string_view key) {
  std::uint64_t hash = 0xcbf2'9ce4'8422'2325;
  for (const unsigned char byte : key) hash = (hash ^ byte) * 0x100'0000'01b3;
  return (hash ^ (hash >> 32)) * 0x9e37'79b9'7f4a'7c15 >> 32;
}

}  // namespace skerry::platform::gateway
