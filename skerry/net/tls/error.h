// SPDX-License-Identifier: Apache-2.0
//
// Converts OpenSSL errors and connection details to Skerry's types.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/error.h"
#include "skerry/net/tls.h"

struct ssl_st;
struct x509_store_ctx_st;

namespace skerry::net {

/// The first failure that OpenSSL has noted on this thread, which is forgotten with the others; "what: reason".
Error take_tls_error(Code code, std::string_view what);

/// Why a client's handshake with `host` failed, after OpenSSL noted it, but for what is wrong with the certificate.
Error handshake_error(const std::string& host);

/// What is wrong with the certificate that `host` showed, while it is being verified.
std::string refusal_of(x509_store_ctx_st* verification, const std::string& host);

/// What was agreed on. Precondition: the handshake is complete.
TlsInfo describe_connection(const ssl_st* connection);

}  // namespace skerry::net
