// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/tls_files.h"

#include <utility>

namespace skerry {

Result<std::shared_ptr<net::TlsServer>> make_tls_server(const TlsFiles& files) {
  if (files.cert.empty() != files.key.empty()) {
    return fail(Error::invalid_argument("--tls-cert and --tls-key must be given together"));
  }
  if (files.cert.empty()) {
    if (files.client_ca.empty()) return nullptr;
    return fail(Error::invalid_argument("--tls-client-ca: requires --tls-cert and --tls-key"));
  }
  Result<std::shared_ptr<net::TlsServer>> server =
      net::TlsServer::make({.certificates = {{.chain = files.cert, .key = files.key}}, .client_ca = files.client_ca});
  if (!server) return fail(std::move(server).error().annotate("--tls-cert"));
  return server;
}

Result<std::shared_ptr<net::TlsClient>> make_tls_client(const TlsFiles& files) {
  if (files.ca.empty()) return nullptr;
  Result<std::shared_ptr<net::TlsClient>> client =
      net::TlsClient::make({.ca = files.ca, .certificate = {.chain = files.cert, .key = files.key}});
  if (!client) return fail(std::move(client).error().annotate("--tls-ca"));
  return client;
}

Result<std::shared_ptr<net::TlsClient>> make_etcd_tls_client(const EtcdTlsFiles& files, const TlsFiles& fallback) {
  if (files.cert.empty() != files.key.empty()) {
    return fail(Error::invalid_argument("--etcd-cert and --etcd-key must be given together"));
  }
  if (files.ca.empty() && files.cert.empty()) return make_tls_client(fallback);
  net::TlsClientOptions options{.ca = files.ca.empty() ? fallback.ca : files.ca,
                                .certificate = {.chain = files.cert, .key = files.key}};
  if (files.cert.empty() && !fallback.ca.empty()) options.certificate = {.chain = fallback.cert, .key = fallback.key};
  Result<std::shared_ptr<net::TlsClient>> client = net::TlsClient::make(std::move(options));
  if (!client) return fail(std::move(client).error().annotate("--etcd-ca, --etcd-cert or --etcd-key"));
  return client;
}

}  // namespace skerry
