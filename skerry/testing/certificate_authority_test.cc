// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/certificate_authority.h"

#include <gtest/gtest.h>

#include "skerry/net/testing/tls_pair.h"

namespace skerry::testing {
namespace {

using net::testing::run_tls;
using net::testing::tls_pair;

TEST(CertificateAuthority, issues_certificates_for_mutual_tls) {
  run_tls([]() -> Task<> {
    const skerry::testing::CertificateAuthority authority;
    const auto issued = authority.issue({});
    auto server = co_await net::TlsServer::make({.certificates = {issued}, .client_ca = authority.certificate()});
    net::TlsCertificate billing = authority.issue({.common_name = "billing", .names = {"spiffe://shop/billing"}});
    auto client = co_await net::TlsClient::make({.ca = authority.certificate(), .certificate = billing});

    for (const char* host : {"localhost", "127.0.0.1"}) {
      const auto pair = co_await tls_pair(*server, *client, host);
      const net::TlsIdentity peer = pair.server->tls()->peer.value();
      EXPECT_EQ(peer.common_name, "billing");
      EXPECT_EQ(peer.uris, std::vector<std::string>{"spiffe://shop/billing"});
    }
  });
}

TEST(CertificateAuthority, clients_reject_expired_misnamed_and_untrusted_certificates) {
  run_tls([]() -> Task<> {
    const CertificateAuthority authority;
    const std::vector<net::TlsCertificate> invalid = {
        authority.issue({.valid_from = std::chrono::hours(-2), .valid_until = std::chrono::hours(-1)}),
        authority.issue({.names = {"other.example"}}), CertificateAuthority("Other").issue({})};
    const auto client = co_await net::TlsClient::make({.ca = authority.certificate()});
    for (const net::TlsCertificate& certificate : invalid) {
      const auto server = co_await net::TlsServer::make({.certificates = {certificate}});
      const auto pair = co_await tls_pair(*server, *client).result();
      EXPECT_FALSE(pair);
      if (!pair) EXPECT_EQ(pair.error().code(), Code::kUnauthenticated);
    }
  });
}

}  // namespace
}  // namespace skerry::testing
