// SPDX-License-Identifier: Apache-2.0
//
// ClientRules is what a host name demands of its clients' TLS handshakes.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::platform::gateway {

struct ClientRules {
  /// Empty if clients are not asked for a certificate.
  std::string client_ca = {};
  bool is_optional = false;
  net::TlsVersion min_version = net::TlsVersion::kTls12;

  bool requires_certificate() const { return !client_ca.empty() && !is_optional; }
  /// Blocks.
  Result<std::shared_ptr<net::TlsServer>> make_server(std::vector<net::TlsCertificate> certificates) const {
    return net::TlsServer::make({.certificates = std::move(certificates),
                                 .client_ca = client_ca,
                                 .client_certificate_optional = is_optional,
                                 .min_version = min_version});
  }
  bool operator==(const ClientRules&) const = default;
};

}  // namespace skerry::platform::gateway
