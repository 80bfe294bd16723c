// SPDX-License-Identifier: Apache-2.0
#include "platform/supervisor/command_port.h"

#include <sys/socket.h>
#include <sys/un.h>

#include <atomic>
#include <cerrno>
#include <cstddef>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/net/listener.h"

namespace skerry::platform {
namespace {

// Below the ports that the kernel hands out, one of which any process could take before the program has bound it.
constexpr std::uint32_t kFirstCommandPort = 17'000;
constexpr std::uint32_t kCommandPorts = 3'000;

// The claim is the name of an abstract socket. Like the port, that belongs to the network namespace, and the kernel
// releases it when the process dies. Where such sockets are forbidden, the port goes unclaimed.
Result<UniqueFd> claim_name(std::uint16_t port) {
  UniqueFd claim(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un name{};
  name.sun_family = AF_UNIX;
  const std::size_t length = fmt::format("skerry-port-{}", port).copy(&name.sun_path[1], sizeof name.sun_path - 1);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + length);
  if (claim && ::bind(claim.get(), reinterpret_cast<const sockaddr*>(&name), size) != 0 && errno == EADDRINUSE) {
    return fail(Error::failed_precondition(
        "cannot listen on 127.0.0.1:{}: the port is in use by another service; choose another port", port));
  }
  return claim;
}

Result<CommandPort> claim_port(std::uint16_t port) {
  Result<UniqueFd> claim = claim_name(port);
  if (!claim) return fail(std::move(claim));
  const Result<net::ListenAddress> bound = net::bind_listen_address(*net::Address::from_ip("127.0.0.1", port));
  if (!bound) return fail(bound.error());
  return CommandPort{.number = port, .claim = *std::move(claim)};
}

// Takes the ports in turn, so that callers have forgotten an instance before its port is used again.
Result<CommandPort> next_free_port() {
  static std::atomic<std::size_t> next = random_below(kCommandPorts);
  for (std::uint32_t tried = 0; tried < kCommandPorts; ++tried) {
    const auto port = static_cast<std::uint16_t>(kFirstCommandPort + next++ % kCommandPorts);
    if (Result<CommandPort> claimed = claim_port(port)) return claimed;
  }
  return fail(Error::resource_exhausted("no port from {} to {} is free", kFirstCommandPort,
                                        kFirstCommandPort + kCommandPorts - 1));
}

}  // namespace

Result<CommandPort> choose_command_port(std::uint16_t fixed) {
  return fixed == 0 ? next_free_port() : claim_port(fixed);
}

CommandPort keep_command_port(std::uint16_t port) { return {port, claim_name(port).value_or(UniqueFd())}; }

}  // namespace skerry::platform
