// SPDX-License-Identifier: Apache-2.0
//
// The TLS of the gateway's listeners. It reads a client's hello, and then hands the connection to the settings that the
// current configuration has for that host name.
#pragma once

#include <functional>
#include <memory>

#include "platform/gateway/tls/tls_hosts.h"

namespace skerry::platform::gateway {

/// `current` is called on all workers, and never returns null. The result's update() fails, and its counters are zero.
std::shared_ptr<net::TlsServer> make_tls_front(std::function<std::shared_ptr<const TlsHosts>()> current);

/// The rules under which such a server made the handshake. Null for any other connection.
const ClientRules* handshake_rules_of(const std::shared_ptr<const net::TlsInfo>& connection);

}  // namespace skerry::platform::gateway
