// SPDX-License-Identifier: Apache-2.0
//
// The settings of the client-facing listener.
#include "platform/gateway/listener_flags.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/gateway/stage/feature.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

struct CertificateSettings {
  FilePath cert;
  FilePath key;

  void declare(Fields& fields) {
    fields.required("cert", cert, "The certificate chain, as PEM.");
    fields.required("key", key, "The certificate's private key.");
  }
  net::TlsCertificate files() const { return {.chain = cert.value, .key = key.value}; }
};

struct ListenerTlsSettings {
  CertificateSettings first;
  std::vector<CertificateSettings> certificates;
  FilePath client_ca;
  bool client_cert_optional = false;

  void declare(Fields& fields) {
    first.declare(fields);
    fields.add("certificates", certificates,
               "Further certificates, chosen by the name that the client asks for (SNI).");
    if (fields.add("client_ca", client_ca, "If set, clients must present a certificate signed by these CAs.") &&
        client_ca.value.empty()) {
      fields.warn("client_ca is empty, so clients need no certificate; give it a value or remove it");
    }
    fields.add("client_cert_optional", client_cert_optional, "Also admits clients without a certificate.");
  }
  Result<> validate() const {
    if (client_cert_optional && client_ca.value.empty())
      return fail(invalid_field("client_cert_optional", "also set client_ca"));
    return {};
  }
};

struct ProxyProtocolSettings {
  std::vector<std::string> from;

  void declare(Fields& fields) {
    fields.required("from", from, "The load balancers' addresses or CIDR ranges. They must send the header.");
  }
  Result<> validate() const {
    if (from.empty()) return fail(invalid_field("from", "list at least one address or CIDR range"));
    const Result<TrustedProxies> peers = TrustedProxies::parse(from);
    if (!peers) return fail(invalid_field("from", peers.error().message()));
    return {};
  }
};

struct ListenerKeys {
  std::optional<ListenerTlsSettings> tls;
  std::optional<ProxyProtocolSettings> proxy_protocol;

  void declare(Fields& fields) {
    fields.add("tls", tls, "Serves HTTPS. `--tls-cert` replaces its certificates, and `--tls-client-ca` its CAs.");
    fields.add("proxy_protocol", proxy_protocol, "Takes the client's address from a PROXY header, version 1 or 2.");
  }
};

net::TlsServerOptions tls_options_of(const ListenerTlsSettings& tls, const ListenerFlags& flags) {
  net::TlsServerOptions options{.certificates = {tls.first.files()},
                                .client_ca = flags.client_ca.empty() ? tls.client_ca.value : flags.client_ca,
                                .client_certificate_optional = flags.client_ca.empty() && tls.client_cert_optional};
  for (const CertificateSettings& certificate : tls.certificates) options.certificates.push_back(certificate.files());
  if (flags.certificate.chain.empty()) return options;
  if (!tls.certificates.empty()) log::warning("--tls-cert replaces gateway.tls.certificates, which are not served");
  options.certificates = {flags.certificate};
  return options;
}

Result<> configure_listener(const Sections& settings, http::ServerOptions& server) {
  const auto& [tls, proxy_protocol] = settings.get<ListenerKeys>();
  if (proxy_protocol) {
    server.expects_proxy_header = [peers = *TrustedProxies::parse(proxy_protocol->from)](const net::Address& peer) {
      return peers.contains(peer.ip());
    };
  }
  if (!tls || server.tls || settings.get<DryRun>().is_on) return {};
  const ListenerFlags& flags = settings.get<ListenerFlags>();
  Result<std::shared_ptr<net::TlsServer>> made = net::TlsServer::make(tls_options_of(*tls, flags));
  if (!made) {
    const bool has_flags = !flags.certificate.chain.empty() || !flags.client_ca.empty();
    return fail(std::move(made).error().annotate(has_flags ? "gateway.tls or the --tls options" : "gateway.tls"));
  }
  server.tls = *std::move(made);
  return {};
}

}  // namespace

Feature listener_feature() { return {.gateway_settings = section<ListenerKeys>, .listener = configure_listener}; }

}  // namespace skerry::platform::gateway
