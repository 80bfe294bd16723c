// SPDX-License-Identifier: Apache-2.0
//
// Builds OpenSSL contexts: the certificates and settings that connections share. OpenSSL types are only
// forward-declared here, which keeps OpenSSL's headers in the source files.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"

struct ssl_ctx_st;
struct ssl_session_st;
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

/// Whether an option's value is PEM text rather than a path.
bool is_pem(std::string_view text);

/// The members of an options struct that name one certificate and its key, or one list of CAs.
struct CertificateSlot {
  std::string* chain;
  /// Null for CAs.
  std::string* key;
};
std::vector<CertificateSlot> slots_of(TlsServerOptions& options);
std::vector<CertificateSlot> slots_of(TlsClientOptions& options);

/// The content of a slot, which a context is known to accept.
struct LoadedCertificate {
  TlsCertificate pem = {};
  /// Of the first certificate.
  std::string subject = {};
  /// The time in which all of a chain is valid, or any of a list of CAs.
  std::chrono::sys_seconds begins = {};
  std::chrono::sys_seconds expires = {};
  /// The leaf says where to download its issuer, as those of intermediate CAs do, and the chain has nothing else.
  bool lacks_issuer = false;
};
/// Both take paths or PEM text.
Result<LoadedCertificate> load_certificate(const TlsCertificate& pair);
Result<LoadedCertificate> load_authorities(const std::string& authorities);

/// Whether the certificate that the peer showed for this session has expired since. Resuming verifies nothing.
bool has_expired_peer(ssl_session_st* session);

}  // namespace skerry::net
