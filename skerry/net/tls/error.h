// SPDX-License-Identifier: Apache-2.0
//
// Converts OpenSSL errors and connection details to Skerry's types.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/error.h"
#include "skerry/net/tls.h"

struct ssl_st;
struct x509_st;
struct x509_store_ctx_st;

namespace skerry::net {

/// Returns the first error in this thread's OpenSSL error queue as "what: reason", and clears the queue.
Error take_tls_error(Code code, std::string_view what);

/// Explains a failed client handshake with `host` from OpenSSL's error queue, excluding certificate errors.
Error handshake_error(const std::string& host);

/// Explains why the certificate presented by `host` is invalid. Call during verification.
std::string refusal_of(x509_store_ctx_st* verification, const std::string& host);

/// For example, "CN=billing,O=Example".
std::string subject_of(const x509_st* certificate);

/// The negotiated parameters. Precondition: the handshake is complete.
TlsInfo describe_connection(const ssl_st* connection);

}  // namespace skerry::net
