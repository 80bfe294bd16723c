// SPDX-License-Identifier: Apache-2.0
#include "skerry/service/lifecycle/host_tls_client.h"

#include "skerry/base/internal/edition.h"

namespace skerry::internal {

Task<std::unique_ptr<net::Stream>> HostTlsClient::connect(std::unique_ptr<net::Stream> stream, std::string host,
                                                          std::vector<std::string> protocols) {
  const bool is_outside = !hosts_.contains(host);
  const bool asks_system = is_outside && edition::has("tls.outside_hosts");
  net::TlsClient& client = asks_system ? *system_ : *own_;
  auto connected = co_await client.connect(std::move(stream), std::move(host), std::move(protocols)).result();
  if (connected) co_return *std::move(connected);
  if (!is_outside || connected.error().code() != Code::kUnauthenticated) co_return std::move(connected).error();
  co_return Error::unauthenticated(
      "{}; {}", connected.error().message(),
      asks_system ? "to verify this host with --tls-ca, list it in SKERRY_INTERNAL_HOSTS"
                  : "--tls-ca replaces the system's CAs, which edition 2027 keeps for outside hosts");
}

}  // namespace skerry::internal
