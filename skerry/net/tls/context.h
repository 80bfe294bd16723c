// SPDX-License-Identifier: Apache-2.0
//
// Builds OpenSSL contexts: the certificates and settings that connections share. OpenSSL types are only
// forward-declared here, which keeps OpenSSL's headers in the source files.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"

struct ssl_ctx_st;
struct ssl_st;

namespace skerry::net {

struct FreeTls {
  void operator()(ssl_ctx_st* context) const;
  void operator()(ssl_st* connection) const;
};
using ContextPtr = std::unique_ptr<ssl_ctx_st, FreeTls>;
using ConnectionPtr = std::unique_ptr<ssl_st, FreeTls>;

/// One context per certificate; connections start with the first. Must outlive its connections.
struct ServerContext {
  std::vector<ContextPtr> by_certificate;
  /// In ALPN wire format: length-prefixed names.
  std::string protocols;
};

Result<std::shared_ptr<ServerContext>> make_context(const TlsServerOptions& options);
Result<ContextPtr> make_client_context(const TlsClientOptions& options);

/// The list in ALPN's form; INVALID_ARGUMENT for a name that is empty or longer than 255 bytes.
Result<std::string> alpn_list(const std::vector<std::string>& protocols);

/// Increments tls_limits_total for a limit that a peer has hit.
void count_tls_limit(std::string_view limit);

/// Returns the option values that are file paths.
std::vector<std::string> files_of(const TlsServerOptions& options);
std::vector<std::string> files_of(const TlsClientOptions& options);

}  // namespace skerry::net
