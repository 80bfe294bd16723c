// SPDX-License-Identifier: Apache-2.0
//
// Creates X.509 certificates with P-256 keys, for the identities of services and for tests. Both kinds meet the SPIFFE
// X509-SVID profile if they have exactly one URI among their names.
#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"

namespace skerry::net::internal {

struct CertificateRequest {
  std::string common_name;
  /// Subject alternative names: host names, IP addresses and URIs (recognized by "://").
  std::vector<std::string> names = {};
  /// The validity period, relative to the system clock's current time.
  std::chrono::seconds valid_from{0};
  std::chrono::seconds valid_until{0};
};

/// Returns a self-signed CA certificate and its key as PEM text.
Result<TlsCertificate> make_authority(const CertificateRequest& request);

/// Returns a certificate for servers and clients, and its new key. `authority` holds PEM text. Fails with
/// INVALID_ARGUMENT for an invalid name, and for an authority that is unreadable, expired or not a CA.
Result<TlsCertificate> issue_certificate(const CertificateRequest& request, const TlsCertificate& authority);

}  // namespace skerry::net::internal
