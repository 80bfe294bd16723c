// SPDX-License-Identifier: Apache-2.0
#include <openssl/ssl.h>

#include "skerry/base/check.h"
#include "skerry/net/tls.h"
#include "skerry/net/tls/live.h"
#include "skerry/net/tls/stream.h"

namespace skerry::net {

namespace {

class LiveTlsServer final : public TlsServer {
 public:
  std::unique_ptr<Stream> accept(std::unique_ptr<Stream> stream) override {
    std::shared_ptr<ServerContext> context = context_->current();
    ConnectionPtr connection(SSL_new(context->by_certificate.front().get()));
    SKERRY_CHECK(connection, "OpenSSL failed to create a connection");
    SSL_set_accept_state(connection.get());
    return std::make_unique<TlsStream>(std::move(stream), std::move(connection), std::move(context), counts_);
  }
  Result<> update(TlsServerOptions options) override { return context_->update(std::move(options)); }
  TlsCounters counters() const override {
    return {.handshakes = counts_->begun, .succeeded = counts_->succeeded, .failed = counts_->failed};
  }

 private:
  using Context = LiveContext<TlsServerOptions, ServerContext>;
  const std::shared_ptr<Context> context_ = std::make_shared<Context>(&make_context);
  const std::shared_ptr<HandshakeCounts> counts_ = std::make_shared<HandshakeCounts>();
};

}  // namespace

Result<std::shared_ptr<TlsServer>> TlsServer::make(TlsServerOptions options) {
  auto server = std::make_shared<LiveTlsServer>();
  if (Result<> made = server->update(std::move(options)); !made) return fail(std::move(made));
  return server;
}

}  // namespace skerry::net
