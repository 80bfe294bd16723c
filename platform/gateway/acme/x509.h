// SPDX-License-Identifier: Apache-2.0
//
// The certificates and requests that ACME needs. Keys are P-256. All functions are thread-safe.
#pragma once

#include <chrono>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::platform::gateway {

struct SigningRequest {
  std::string der;
  std::string key_pem;
};
/// With a new key.
Result<SigningRequest> make_signing_request(const std::string& host);

/// The self-signed certificate that answers a tls-alpn-01 challenge (RFC 8737 section 3).
Result<net::TlsCertificate> make_challenge_certificate(const std::string& host, std::string_view key_authorization);

struct Validity {
  std::chrono::sys_seconds begins;
  std::chrono::sys_seconds expires;

  /// A third of the lifetime is left then, as Let's Encrypt advises.
  std::chrono::sys_seconds renewal() const { return expires - (expires - begins) / 3; }
};
/// Of the first certificate in the text. Fails unless that is for `host`.
Result<Validity> validity_of(const std::string& pem, const std::string& host);

/// The names of the first certificate in a file or a PEM text, in lower case. Empty if it is unreadable or has expired.
/// Blocks.
std::vector<std::string> names_in_certificate(const std::string& chain);

}  // namespace skerry::platform::gateway
