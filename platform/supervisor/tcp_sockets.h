// SPDX-License-Identifier: Apache-2.0
//
// Lists this machine's TCP sockets through the kernel's socket diagnostics, as sock_diag(7) describes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::platform {

/// Gets an inet_diag_msg, followed by its attributes.
using VisitSocket = std::function<void(std::string_view message)>;

/// Visits the sockets with this state and local port; zero stands for any port. Blocks.
Result<> visit_sockets(std::uint16_t port, unsigned state, const VisitSocket& visit);

/// 0.0.0.0, :: or ::ffff:0.0.0.0.
bool has_wildcard_address(std::string_view message);

/// Fields beyond the end of `bytes` are zero.
template <class T>
T read_kernel_struct(std::string_view bytes) {
  T value{};
  bytes.copy(reinterpret_cast<char*>(&value), sizeof value);
  return value;
}

void skip_netlink_item(std::string_view& bytes, std::size_t length);

}  // namespace skerry::platform
