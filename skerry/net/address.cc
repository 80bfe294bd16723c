// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/address.h"

#include <arpa/inet.h>
#include <fmt/core.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/un.h>

#include <charconv>
#include <cstddef>
#include <cstring>
#include <memory>

#include "skerry/async/blocking.h"
#include "skerry/base/check.h"
#include "skerry/net/network.h"

namespace skerry::net {
namespace {

Error bad_host_port(std::string_view text, std::string_view why) {
  return Error::invalid_argument("\"{}\" is not HOST:PORT: {}", text, why);
}

Result<std::vector<Address>> look_up(const HostPort& target) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = AI_NUMERICSERV;
  addrinfo* list = nullptr;
  const int code = ::getaddrinfo(target.host.c_str(), std::to_string(target.port).c_str(), &hints, &list);
  if (code != 0) {
    const bool unknown = code == EAI_NONAME || code == EAI_NODATA;
    return fail(Error(unknown ? Code::kNotFound : Code::kUnavailable,
                      fmt::format("cannot resolve \"{}\": {}", target.host, ::gai_strerror(code)))
                    .as_server_fault());
  }
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner(list, &::freeaddrinfo);
  std::vector<Address> addresses;
  for (const addrinfo* entry = list; entry != nullptr; entry = entry->ai_next) {
    addresses.emplace_back(entry->ai_addr, entry->ai_addrlen);
  }
  if (addresses.empty()) return fail(Error::not_found("\"{}\" has no address", target.host).as_server_fault());
  return addresses;
}

}  // namespace

Result<HostPort> HostPort::parse(std::string_view text) {
  if (text.starts_with(kUnixPrefix)) {
    if (Result<Address> address = Address::from_path(text.substr(kUnixPrefix.size())); !address) {
      return skerry::fail(std::move(address).error().annotate(text));
    }
    return HostPort{std::string(text), 0};
  }
  if (text.contains("://")) return skerry::fail(bad_host_port(text, "this is a URL; leave out its scheme and path"));
  const std::size_t colon = text.rfind(':');
  if (colon == std::string_view::npos) {
    const bool is_port = !text.empty() && text.find_first_not_of("0123456789") == std::string_view::npos;
    return skerry::fail(
        bad_host_port(text, is_port ? "the host is missing, such as 127.0.0.1" : "the port is missing"));
  }
  std::string_view host = text.substr(0, colon);
  const std::string_view digits = text.substr(colon + 1);
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  } else if (host.find(':') != std::string_view::npos) {
    return skerry::fail(bad_host_port(text, "an IPv6 address must be in brackets, as in [::1]:80"));
  }
  if (host.empty()) return skerry::fail(bad_host_port(text, "the host is empty"));
  std::uint16_t port = 0;
  const auto [end, code] = std::from_chars(digits.data(), digits.data() + digits.size(), port);
  if (code != std::errc() || end != digits.data() + digits.size()) {
    return skerry::fail(bad_host_port(text, "the port is not a number from 0 to 65535"));
  }
  return HostPort{std::string(host), port};
}

std::string HostPort::to_string() const {
  if (is_unix()) return host;
  if (host.find(':') != std::string::npos) return fmt::format("[{}]:{}", host, port);
  return fmt::format("{}:{}", host, port);
}

Address::Address(const sockaddr* address, socklen_t size) : size_(size) {
  SKERRY_CHECK(size <= sizeof storage_, "the socket address exceeds the size of sockaddr_storage");
  std::memcpy(&storage_, address, size);
}

Result<Address> Address::from_ip(const std::string& ip, std::uint16_t port) {
  sockaddr_in v4{};
  if (::inet_pton(AF_INET, ip.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    return Address(reinterpret_cast<const sockaddr*>(&v4), sizeof v4);
  }
  sockaddr_in6 v6{};
  if (::inet_pton(AF_INET6, ip.c_str(), &v6.sin6_addr) == 1) {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(port);
    return Address(reinterpret_cast<const sockaddr*>(&v6), sizeof v6);
  }
  return fail(Error::invalid_argument("\"{}\" is not an IP address", ip));
}

Result<Address> Address::from_path(std::string_view path) {
  sockaddr_un unix_address{};
  if (path.empty()) return fail(Error::invalid_argument("the socket path is empty"));
  // Reserve one byte for the NUL terminator.
  constexpr std::size_t kMaxPathBytes = sizeof unix_address.sun_path - 1;
  if (path.size() > kMaxPathBytes) {
    return fail(Error::invalid_argument("a socket path may have at most {} bytes, but this one has {}", kMaxPathBytes,
                                        path.size()));
  }
  unix_address.sun_family = AF_UNIX;
  std::memcpy(unix_address.sun_path, path.data(), path.size());
  return Address(reinterpret_cast<const sockaddr*>(&unix_address), sizeof unix_address);
}

std::uint16_t Address::port() const {
  if (family() == AF_INET6) return ntohs(reinterpret_cast<const sockaddr_in6*>(&storage_)->sin6_port);
  if (family() == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in*>(&storage_)->sin_port);
  return 0;
}

std::string Address::path() const {
  if (!is_unix()) return {};
  // The kernel omits the path of an unnamed socket, and may omit the NUL terminator.
  constexpr std::size_t kPathOffset = offsetof(sockaddr_un, sun_path);
  if (size_ <= kPathOffset) return {};
  const char* path = reinterpret_cast<const sockaddr_un*>(&storage_)->sun_path;
  return {path, ::strnlen(path, size_ - kPathOffset)};
}

std::string Address::ip() const {
  char text[INET6_ADDRSTRLEN] = "";
  if (family() == AF_INET6) {
    ::inet_ntop(AF_INET6, &reinterpret_cast<const sockaddr_in6*>(&storage_)->sin6_addr, text, sizeof text);
  } else if (family() == AF_INET) {
    ::inet_ntop(AF_INET, &reinterpret_cast<const sockaddr_in*>(&storage_)->sin_addr, text, sizeof text);
  }
  return text;
}

std::string Address::to_string() const {
  if (is_unix()) return std::string(kUnixPrefix).append(path());
  return HostPort{ip(), port()}.to_string();
}

bool Address::is_loopback() const {
  if (is_unix()) return true;
  if (family() == AF_INET6) {
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6*>(&storage_)->sin6_addr);
  }
  return (ntohl(reinterpret_cast<const sockaddr_in*>(&storage_)->sin_addr.s_addr) >> 24) == 127;
}

Task<std::vector<Address>> resolve(HostPort target) {
  if (target.is_unix()) {
    const Address address = co_await Address::from_path(std::string_view(target.host).substr(kUnixPrefix.size()));
    co_return std::vector<Address>{address};
  }
  if (Result<Address> literal = Address::from_ip(target.host, target.port)) co_return std::vector<Address>{*literal};
  if (Network* network = Network::current()) co_return co_await network->resolve(target);
  co_return co_await blocking([target = std::move(target)] { return look_up(target); });
}

Task<Address> resolve_first(HostPort target) {
  std::vector<Address> addresses = co_await resolve(std::move(target));
  co_return addresses.front();
}

}  // namespace skerry::net
