// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/internal/identity.h"

#include <string>
#include <utility>

#include "skerry/net/internal/service_tls_client.h"

namespace skerry::internal {

Result<Identity> load_identity(const std::filesystem::path& directory) {
  const net::TlsCertificate own{.chain = directory / kIdentityCertificate, .key = directory / kIdentityKey};
  const std::string authority = directory / kIdentityAuthority;
  auto server = net::TlsServer::make({.certificates = {own}, .client_ca = authority});
  if (!server) return fail(std::move(server).error().annotate(kIdentityVariable));
  auto client = net::TlsClient::make({.ca = authority, .certificate = own});
  if (!client) return fail(std::move(client).error().annotate(kIdentityVariable));
  return Identity{*std::move(server), std::make_shared<net::internal::ServiceTlsClient>(*std::move(client))};
}

}  // namespace skerry::internal
