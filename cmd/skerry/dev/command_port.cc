// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/dev/command_port.h"

#include <atomic>
#include <utility>

#include "skerry/base/ids.h"
#include "skerry/net/listener.h"

namespace skerry::cmd {
namespace {

// Below the ports that the kernel hands out, one of which any process could take before the program has bound it.
constexpr std::uint32_t kFirstCommandPort = 17'000;
constexpr std::uint32_t kCommandPorts = 3'000;

Result<> check_port_is_free(std::uint16_t port) {
  const Result<net::ListenAddress> bound = net::bind_listen_address(*net::Address::from_ip("127.0.0.1", port));
  if (!bound) return fail(bound.error());
  return {};
}

// Takes the ports in turn, so that programs that start together get different ones.
Result<std::uint16_t> next_free_port() {
  static std::atomic<std::size_t> next = random_below(kCommandPorts);
  for (std::uint32_t tried = 0; tried < kCommandPorts; ++tried) {
    const auto port = static_cast<std::uint16_t>(kFirstCommandPort + next++ % kCommandPorts);
    if (check_port_is_free(port)) return port;
  }
  return fail(Error::resource_exhausted("no port from {} to {} is free", kFirstCommandPort,
                                        kFirstCommandPort + kCommandPorts - 1));
}

}  // namespace

Result<std::uint16_t> choose_command_port(std::uint16_t fixed) {
  if (fixed == 0) return next_free_port();
  if (Result<> free = check_port_is_free(fixed); !free) return fail(std::move(free));
  return fixed;
}

}  // namespace skerry::cmd
