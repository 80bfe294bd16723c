// SPDX-License-Identifier: Apache-2.0
//
// The settings of the client-facing listener.
#include "platform/gateway/chain/feature.h"

namespace skerry::platform::gateway {
namespace {

struct ListenerTlsSettings {
  FilePath cert;
  FilePath key;
  FilePath client_ca;

  void declare(Fields& fields) {
    fields.required("cert", cert, "The certificate chain, as PEM.");
    fields.required("key", key, "The certificate's private key.");
    fields.add("client_ca", client_ca, "If set, clients must present a certificate signed by these CAs.");
  }
};

struct ListenerKeys {
  std::optional<ListenerTlsSettings> tls;

  void declare(Fields& fields) { fields.add("tls", tls, "Serves HTTPS. `--tls-cert` overrides it."); }
};

Result<> configure_listener(const Sections& settings, http::ServerOptions& server) {
  const std::optional<ListenerTlsSettings>& tls = settings.get<ListenerKeys>().tls;
  if (!tls || server.tls) return {};
  Result<std::shared_ptr<net::TlsServer>> made = net::TlsServer::make(
      {.certificates = {{.chain = tls->cert.value, .key = tls->key.value}}, .client_ca = tls->client_ca.value});
  if (!made) return fail(std::move(made).error().annotate("gateway.tls"));
  server.tls = *std::move(made);
  return {};
}

}  // namespace

Feature listener_feature() { return {.gateway_settings = section<ListenerKeys>, .listener = configure_listener}; }

}  // namespace skerry::platform::gateway
