// SPDX-License-Identifier: Apache-2.0
#include "skerry/otlp/connect.h"

#include "skerry/otlp/endpoint.h"
#include "skerry/otlp/grpc_transport.h"
#include "skerry/otlp/http_transport.h"

namespace skerry::otlp {

Result<std::unique_ptr<Transport>> connect(std::string_view url, std::shared_ptr<net::TlsClient> tls) {
  Result<Endpoint> endpoint = Endpoint::parse(url);
  if (!endpoint) return fail(std::move(endpoint));
  return make_transport({.endpoint = *std::move(endpoint), .tls = std::move(tls)});
}

std::unique_ptr<Transport> make_transport(Destination destination) {
  auto& [endpoint, tls, request] = destination;
  if (!endpoint.tls) {
    tls = nullptr;
  } else if (!tls) {
    tls = net::TlsClient::with_system_authorities();
  }
  if (endpoint.protocol == Protocol::kGrpc) return make_grpc_transport(endpoint.authority, std::move(tls), request);
  return make_http_transport(std::move(endpoint), std::move(tls), std::move(request));
}

}  // namespace skerry::otlp
