// SPDX-License-Identifier: Apache-2.0
//
// ServiceTlsClient is the client side of mutual TLS between services. An HTTP client that has one encrypts every call
// to a service name, even if the URL says http://. Other hosts are verified against the system's CAs, and do not get to
// see the service's certificate.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::net::internal {

/// A name without a dot or a port is looked up in the registry.
inline bool is_service_name(std::string_view authority) {
  return authority.find_first_of(".:") == std::string_view::npos;
}

class ServiceTlsClient final : public TlsClient {
 public:
  explicit ServiceTlsClient(std::shared_ptr<TlsClient> services) : services_(std::move(services)) {}

  /// Whether a client with `tls`, which may be null, must encrypt its calls to `authority` whatever their scheme.
  static bool encrypts(const TlsClient* tls, std::string_view authority);

  using TlsClient::connect;
  Task<std::unique_ptr<Stream>> connect(std::unique_ptr<Stream> stream, std::string host,
                                        std::vector<std::string> protocols) override;
  Result<> update(TlsClientOptions options) override { return services_->update(std::move(options)); }

 private:
  const std::shared_ptr<TlsClient> services_;
  const std::shared_ptr<TlsClient> others_ = TlsClient::with_system_authorities();
};

}  // namespace skerry::net::internal
