// SPDX-License-Identifier: Apache-2.0
#include "tests/support/ports.h"

#include <netinet/in.h>
#include <sys/socket.h>

#include <stdexcept>

#include "skerry/base/ids.h"

namespace skerry::conformance {
namespace {

// The kernel assigns ports from 32768 up to port-0 binds and outgoing connections, so such a port could be taken before
// the server binds it.
constexpr std::uint64_t kFirstPort = 20'000;
constexpr std::uint64_t kPortCount = 12'000;
constexpr int kPortTries = 100;

// `attach` is bind or connect.
UniqueFd loopback_socket(int type, std::uint16_t port, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  UniqueFd fd(socket(AF_INET, type | SOCK_CLOEXEC, 0));
  if (attach(fd.get(), reinterpret_cast<const sockaddr*>(&address), sizeof(address)) != 0) fd.reset();
  return fd;
}

}  // namespace

std::uint16_t free_port() {
  for (int tries = 0; tries < kPortTries; ++tries) {
    const auto port = static_cast<std::uint16_t>(kFirstPort + random_below(kPortCount));
    // The UDP port of the same number is the reservation. It stays open until the process exits.
    UniqueFd reservation = loopback_socket(SOCK_DGRAM, port, bind);
    if (!reservation || !loopback_socket(SOCK_STREAM, port, bind)) continue;
    reservation.release();
    return port;
  }
  throw std::runtime_error("no free port");
}

UniqueFd listen_on_loopback(std::uint16_t port) {
  UniqueFd fd = loopback_socket(SOCK_STREAM, port, bind);
  if (fd && listen(fd.get(), SOMAXCONN) != 0) fd.reset();
  return fd;
}

UniqueFd connect_to_loopback(std::uint16_t port) { return loopback_socket(SOCK_STREAM, port, connect); }

}  // namespace skerry::conformance
