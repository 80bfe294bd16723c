// SPDX-License-Identifier: Apache-2.0
//
// OpenSSL looks for CA certificates where the system that built it keeps them. A static program runs elsewhere too.
#pragma once

#include <string>

namespace skerry::net::internal {

/// This distribution's file of CA certificates. Empty if there is none, if OpenSSL's own place has some, or if
/// SSL_CERT_FILE or SSL_CERT_DIR says whom to trust. `root` goes before every path, for tests.
std::string fallback_ca_file(const std::string& root = "");

}  // namespace skerry::net::internal
