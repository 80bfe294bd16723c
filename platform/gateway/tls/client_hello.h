// SPDX-License-Identifier: Apache-2.0
//
// Reads the host name and the protocols that a client asks for, before any TLS settings have been chosen for it. Pure.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace skerry::platform::gateway {

/// One full record. Real hellos have about 2 KB.
inline constexpr std::size_t kMaxClientHelloBytes = 5 + 16 * 1024;

struct ClientHello {
  /// In lower case and without a final dot. Empty if the client names no host.
  std::string server_name = {};
  std::vector<std::string> protocols = {};
};

/// Returns nullopt while the first bytes of a connection are an incomplete hello. Anything that is not a hello, or is
/// too long, names no host; the TLS library refuses it if need be.
std::optional<ClientHello> parse_client_hello(std::string_view bytes);

}  // namespace skerry::platform::gateway
