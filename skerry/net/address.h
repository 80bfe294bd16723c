// SPDX-License-Identifier: Apache-2.0
//
// Network addresses. HostPort is the textual form ("localhost:8080", "[::1]:2379"), and Address is the form that
// sockets use: an IPv4 or IPv6 address with a port. resolve() converts a HostPort to addresses. A Unix domain socket
// such as "unix:/run/user.sock" is accepted wherever a host and port are expected.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/result.h"

namespace skerry::net {

/// The prefix of a Unix domain socket address. The path follows it.
inline constexpr std::string_view kUnixPrefix = "unix:";

/// A host (name, IPv4 address, or IPv6 address without brackets) and a port. For a Unix domain socket, the host is
/// "unix:PATH" and the port is 0.
struct HostPort {
  std::string host;
  std::uint16_t port = 0;

  /// Parses "host:port", "[v6]:port" or "unix:PATH". Fails with INVALID_ARGUMENT and the reason for any other text.
  static Result<HostPort> parse(std::string_view text);
  /// Returns "host:port", "[v6]:port" or "unix:PATH".
  std::string to_string() const;
  bool is_unix() const { return host.starts_with(kUnixPrefix); }
  friend bool operator==(const HostPort&, const HostPort&) = default;
  friend auto operator<=>(const HostPort&, const HostPort&) = default;
};

/// A socket address: IPv4, IPv6 or Unix domain.
class Address {
 public:
  Address() = default;
  Address(const sockaddr* address, socklen_t size);

  /// Parses an IP literal. Fails with INVALID_ARGUMENT for a host name.
  static Result<Address> from_ip(const std::string& ip, std::uint16_t port);
  /// Returns a Unix domain socket address. Fails with INVALID_ARGUMENT if the path is empty or exceeds 107 bytes.
  static Result<Address> from_path(std::string_view path);

  const sockaddr* data() const { return reinterpret_cast<const sockaddr*>(&storage_); }
  socklen_t size() const { return size_; }
  int family() const { return storage_.ss_family; }
  bool is_unix() const { return family() == AF_UNIX; }
  /// Returns 0 for a Unix domain socket.
  std::uint16_t port() const;
  /// The IP address as text; empty for a Unix domain socket.
  std::string ip() const;
  /// The path of a Unix domain socket; empty for the client end, which is unnamed.
  std::string path() const;
  /// "127.0.0.1:8080", "[::1]:8080" or "unix:/run/user.sock".
  std::string to_string() const;
  /// Whether the address is reachable only from this machine.
  bool is_loopback() const;

 private:
  sockaddr_storage storage_{};
  socklen_t size_ = 0;
};

/// Returns a host's addresses, at least one. IP literals and socket paths need no lookup; names are passed to
/// getaddrinfo(3) on the blocking pool. Fails with NOT_FOUND for an unknown name and with UNAVAILABLE if the name
/// service does not respond.
Task<std::vector<Address>> resolve(HostPort target);

/// Like resolve(), but returns only the first address. Use it to choose a listen address.
Task<Address> resolve_first(HostPort target);

}  // namespace skerry::net
