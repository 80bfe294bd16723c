// SPDX-License-Identifier: Apache-2.0
#include "skerry/net/internal/service_tls_client.h"

namespace skerry::net::internal {

bool ServiceTlsClient::encrypts(const TlsClient* tls, std::string_view authority) {
  return dynamic_cast<const ServiceTlsClient*>(tls) != nullptr && is_service_name(authority);
}

Task<std::unique_ptr<Stream>> ServiceTlsClient::connect(std::unique_ptr<Stream> stream, std::string host,
                                                        std::vector<std::string> protocols) {
  TlsClient& client = is_service_name(host) ? *services_ : *others_;
  return client.connect(std::move(stream), std::move(host), std::move(protocols));
}

}  // namespace skerry::net::internal
