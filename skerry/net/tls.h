// SPDX-License-Identifier: Apache-2.0
//
// TLS 1.2 and 1.3 over any stream. TlsServer and TlsClient hold the settings that their connections share:
// certificates, certificate authorities (CAs) and protocols. Certificate files are checked for changes when a
// connection is made, so rotating a certificate needs no restart and drops no connections.
//
//   std::shared_ptr<net::TlsServer> tls = co_await net::TlsServer::make(
//       {.certificates = {{.chain = "/etc/user/tls.crt", .key = "/etc/user/tls.key"}}});
//   std::unique_ptr<net::Stream> stream = tls->accept(co_await listener->accept());
//
// Every certificate or key option accepts either a file path or PEM text. The defaults are secure: TLS 1.2 or newer,
// only authenticated ciphers with forward secrecy, and no compression, renegotiation or early data. Clients verify the
// server's certificate and host name.
//
// Each file is reloaded on its own. One that cannot be used is logged and tried again every second, while the previous
// content stays; an expired certificate never replaces a valid one. A CA file may hold an intermediate CA without its
// root, and revocation lists (CRLs) as PEM, which apply to new connections whatever their dates and signatures. No
// session is resumed after the peer's certificate has expired. The log warns daily of a certificate that is not valid,
// lacks its intermediate, or has less than a quarter of its lifetime and 14 days left.
//
// A connection is closed after 64 KiB of TLS replies that the peer does not read, or of messages without data.
//
// A service and Skerry's servers also check the files ten times a second in the background. The metric
// tls_certificate_expiry_timestamp_seconds has the earliest expiry of a chain, and the latest of any other CA file. It
// does not cover the certificates of Kafka and PostgreSQL connections, which their libraries read. A server logs why it
// has refused a client's certificate, at most once in 10 s.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/net/stream.h"

namespace skerry::net {

/// The minimum interval between checks for changed files. A change may take this long to reach new connections.
inline constexpr std::chrono::milliseconds kTlsFileInterval{100};
/// The rotation interval of session ticket keys. It limits how much past traffic a stolen key exposes.
inline constexpr std::chrono::hours kTlsTicketKeyLife{12};
/// The maximum size of a certificate chain. A larger chain would not fit in the server's first handshake flight.
inline constexpr std::size_t kMaxTlsChainBytes = 32 * 1024;
/// The maximum number of certificates per server.
inline constexpr std::size_t kMaxTlsCertificates = 1000;
/// The maximum number of servers for which a client caches sessions.
inline constexpr std::size_t kMaxTlsSessions = 1000;

/// A certificate chain, leaf first, and the leaf's unencrypted private key.
struct TlsCertificate {
  std::string chain = {};
  std::string key = {};
  friend bool operator==(const TlsCertificate&, const TlsCertificate&) = default;
};

enum class TlsVersion : std::uint8_t { kTls12, kTls13 };

struct TlsServerOptions {
  /// A client gets the first unexpired certificate for the requested name (SNI). The first entry is the default.
  /// An exact name comes before a wildcard. Of an ECDSA and an RSA certificate, a client gets one that it can verify.
  std::vector<TlsCertificate> certificates;
  /// The CAs that client certificates must come from (mutual TLS). If empty, no client certificate is requested.
  std::string client_ca = {};
  /// With `client_ca`, also accepts clients without a certificate. Handlers find the identity in TlsInfo::peer.
  bool client_certificate_optional = false;
  /// The ALPN protocols, in order of preference. A client that offers only other protocols is rejected.
  std::vector<std::string> protocols = {"h2", "http/1.1"};
  TlsVersion min_version = TlsVersion::kTls12;
};

struct TlsClientOptions {
  /// The trusted CAs. If empty, the system's CAs are used.
  std::string ca = {};
  /// The client certificate, presented if the server requests one.
  TlsCertificate certificate = {};
  /// The name that the server's certificate must match, if it differs from the host being connected to.
  std::string server_name = {};
  /// The ALPN protocols, in order of preference.
  std::vector<std::string> protocols = {"h2", "http/1.1"};
  TlsVersion min_version = TlsVersion::kTls12;
  /// Disables verification of the server's certificate. Insecure: use it only in tests.
  bool accept_any_server = false;
};

/// The identity in a verified peer certificate.
struct TlsIdentity {
  /// For example, "CN=billing,O=Example".
  std::string subject;
  std::string common_name;
  /// The subject alternative names: host names, and URIs such as "spiffe://example/billing".
  std::vector<std::string> dns_names;
  std::vector<std::string> uris;
};

/// The negotiated parameters of one connection.
struct TlsInfo {
  /// For example, "TLSv1.3".
  std::string version;
  /// For example, "TLS_AES_256_GCM_SHA384".
  std::string cipher;
  /// The ALPN protocol; empty if the client offered none.
  std::string protocol;
  /// The name that the client requested (SNI); may be empty.
  std::string server_name;
  /// Whether the session was resumed with a ticket from an earlier connection.
  bool resumed = false;
  /// Empty if the peer presented no certificate.
  std::optional<TlsIdentity> peer;
};

/// A server's cumulative handshake counts. Handshakes that have neither succeeded nor failed are in progress.
struct TlsCounters {
  std::uint64_t handshakes = 0;
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
};

/// The server side of TLS. Thread-safe.
class TlsServer {
 public:
  /// Loads the certificates. Fails with INVALID_ARGUMENT or NOT_FOUND, naming the certificate and the problem.
  static Result<std::shared_ptr<TlsServer>> make(TlsServerOptions options);
  virtual ~TlsServer() = default;

  /// Wraps an accepted connection in TLS. The handshake runs during the first reads, so a timeout on those reads also
  /// covers it. Nothing can be written until the handshake completes.
  virtual std::unique_ptr<Stream> accept(std::unique_ptr<Stream> stream) = 0;
  /// Replaces the options for new connections; changes nothing on error. Changed files do not need this call: they are
  /// reloaded automatically. If reloading fails, the error is logged and the previous certificates remain in use.
  virtual Result<> update(TlsServerOptions options) = 0;
  virtual TlsCounters counters() const = 0;
};

/// The client side of TLS. Thread-safe.
class TlsClient {
 public:
  /// Loads the certificates. Fails like TlsServer::make.
  static Result<std::shared_ptr<TlsClient>> make(TlsClientOptions options);
  /// Returns a client with default options. It is initialized on first use.
  static std::shared_ptr<TlsClient> with_system_authorities();
  virtual ~TlsClient() = default;

  /// Performs the client handshake over a connection to `host`, a name or IP address. A non-empty `protocols` overrides
  /// the ALPN list in the options. Fails with UNAUTHENTICATED and the reason for a name mismatch, an expired
  /// certificate or an unknown CA, and with UNAVAILABLE if the connection breaks.
  virtual Task<std::unique_ptr<Stream>> connect(std::unique_ptr<Stream> stream, std::string host,
                                                std::vector<std::string> protocols) = 0;
  Task<std::unique_ptr<Stream>> connect(std::unique_ptr<Stream> stream, std::string host) {
    return connect(std::move(stream), std::move(host), {});
  }
  /// See TlsServer::update.
  virtual Result<> update(TlsClientOptions options) = 0;
};

}  // namespace skerry::net
