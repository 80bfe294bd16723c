// SPDX-License-Identifier: Apache-2.0
//
// Lets TCP routes share the port of an HTTPS listener. A connection whose hello names one of their hosts leaves the
// HTTP server before any handshake.
#pragma once

#include <memory>
#include <string>

#include "platform/gateway/tcp/tcp_server.h"
#include "skerry/net/tls.h"

namespace skerry::platform::gateway {

/// `tls` gets all other connections.
std::shared_ptr<net::TlsServer> with_pass_through(std::shared_ptr<net::TlsServer> tls, std::string listener,
                                                  std::shared_ptr<TcpServer> tcp);

}  // namespace skerry::platform::gateway
