// SPDX-License-Identifier: Apache-2.0
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <map>

#include "skerry/base/check.h"
#include "skerry/net/network.h"
#include "skerry/net/tls.h"
#include "skerry/net/tls/error.h"
#include "skerry/net/tls/live.h"
#include "skerry/net/tls/stream.h"

namespace skerry::net {
namespace {

struct FreeSession {
  void operator()(SSL_SESSION* session) const { SSL_SESSION_free(session); }
};
using Session = std::unique_ptr<SSL_SESSION, FreeSession>;

/// A client context and its resumable sessions, which are dropped when its certificates change.
struct ClientContext {
  TlsClientOptions options;
  ContextPtr context;
  std::mutex mutex;
  /// Keyed by server name and address. Single-use, so that connections cannot be linked to the same client.
  std::map<std::string, Session> sessions;

  void remember(const std::string& server, Session session) {
    const std::lock_guard lock(mutex);
    if (sessions.size() >= kMaxTlsSessions && !sessions.contains(server)) sessions.erase(sessions.begin());
    sessions[server] = std::move(session);
  }
  Session take(const std::string& server) {
    const std::lock_guard lock(mutex);
    auto found = sessions.extract(server);
    return found ? std::move(found.mapped()) : nullptr;
  }
};

/// State needed when the server sends a session ticket. Lives as long as the connection.
struct Peer {
  std::shared_ptr<ClientContext> context;
  std::string host;
  /// The server's name and address.
  std::string server;
  /// Why the server's certificate was rejected.
  std::string refusal;
};

int check_certificate(int accepted, X509_STORE_CTX* verification) {
  auto* connection = static_cast<SSL*>(X509_STORE_CTX_get_ex_data(verification, SSL_get_ex_data_X509_STORE_CTX_idx()));
  auto* peer = static_cast<Peer*>(SSL_get_app_data(connection));
  if (accepted != 1 && !peer->context->options.accept_any_server) peer->refusal = refusal_of(verification, peer->host);
  return accepted;
}

int take_session(SSL* connection, SSL_SESSION* session) {
  const auto* peer = static_cast<const Peer*>(SSL_get_app_data(connection));
  peer->context->remember(peer->server, Session(session));
  return 1;
}

Result<std::shared_ptr<ClientContext>> make_sessions_context(const TlsClientOptions& options) {
  Result<ContextPtr> context = make_client_context(options);
  if (!context) return fail(std::move(context));
  auto made = std::make_shared<ClientContext>();
  made->options = options;
  made->context = *std::move(context);
  SSL_CTX_set_session_cache_mode(made->context.get(), SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
  SSL_CTX_sess_set_new_cb(made->context.get(), &take_session);
  return made;
}

/// Sets the SNI name and the host to verify the certificate against.
void expect_host(SSL* connection, const std::string& host) {
  X509_VERIFY_PARAM* expected = SSL_get0_param(connection);
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) == 1) return;
  // The host is not an IP address, which is not an error. SNI does not allow IP addresses (RFC 6066).
  ERR_clear_error();
  SSL_set1_host(connection, host.c_str());
  SSL_set_tlsext_host_name(connection, host.c_str());
}

class LiveTlsClient final : public TlsClient {
 public:
  Task<std::unique_ptr<Stream>> connect(std::unique_ptr<Stream> stream, std::string host,
                                        std::vector<std::string> protocols) override {
    if (const Network* simulated = Network::current();
        simulated != nullptr && simulated->skips_tls(stream->peer_address()))
      co_return std::move(stream);
    auto peer = std::make_shared<Peer>();
    peer->context = context_->current();
    const TlsClientOptions& options = peer->context->options;
    if (!options.server_name.empty()) host = options.server_name;
    peer->host = std::move(host);
    const std::string offered = co_await alpn_list(protocols.empty() ? options.protocols : protocols);
    peer->server = peer->host + " " + stream->peer_address().to_string();
    ConnectionPtr connection(SSL_new(peer->context->context.get()));
    SKERRY_CHECK(connection, "OpenSSL failed to create a connection");
    SSL_set_connect_state(connection.get());
    SSL_set_app_data(connection.get(), peer.get());
    SSL_set_alpn_protos(connection.get(), reinterpret_cast<const unsigned char*>(offered.data()),
                        static_cast<unsigned>(offered.size()));
    SSL_set_verify(connection.get(), options.accept_any_server ? SSL_VERIFY_NONE : SSL_VERIFY_PEER, &check_certificate);
    expect_host(connection.get(), peer->host);
    if (const Session session = peer->context->take(peer->server); session && !has_expired_peer(session.get())) {
      SSL_set_session(connection.get(), session.get());
    }
    auto encrypted = std::make_unique<TlsStream>(std::move(stream), std::move(connection), peer, nullptr);
    const Result<> shaken = co_await encrypted->handshake(peer->host).result();
    if (shaken) co_return std::move(encrypted);
    if (!peer->refusal.empty()) co_return Error::unauthenticated("{}", peer->refusal);
    co_return Error(shaken.error());
  }
  Result<> update(TlsClientOptions options) override { return context_->update(std::move(options)); }

 private:
  using Context = LiveContext<TlsClientOptions, ClientContext>;
  const std::shared_ptr<Context> context_ = std::make_shared<Context>(&make_sessions_context);
};

}  // namespace

Result<std::shared_ptr<TlsClient>> TlsClient::make(TlsClientOptions options) {
  auto client = std::make_shared<LiveTlsClient>();
  if (Result<> made = client->update(std::move(options)); !made) return fail(std::move(made));
  return client;
}

std::shared_ptr<TlsClient> TlsClient::with_system_authorities() { return std::make_shared<LiveTlsClient>(); }

}  // namespace skerry::net
