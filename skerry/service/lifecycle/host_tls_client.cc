// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/host_tls_client.h"

namespace skerry::internal {

Task<std::unique_ptr<net::Stream>> HostTlsClient::connect(std::unique_ptr<net::Stream> stream, std::string host,
                                                          std::vector<std::string> protocols) {
  const bool is_outside = !hosts_.contains(host);
  net::TlsClient& client = is_outside ? *system_ : *own_;
  auto connected = co_await client.connect(std::move(stream), std::move(host), std::move(protocols)).result();
  if (connected) co_return *std::move(connected);
  if (!is_outside || connected.error().code() != Code::kUnauthenticated) co_return std::move(connected).error();
  co_return Error::unauthenticated("{}; to verify this host with --tls-ca, list it in SKERRY_INTERNAL_HOSTS",
                                   connected.error().message());
}

}  // namespace skerry::internal
