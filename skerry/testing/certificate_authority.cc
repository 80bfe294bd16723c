// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/certificate_authority.h"

#include "skerry/base/check.h"
#include "skerry/net/internal/certificates.h"

namespace skerry::testing {

struct CertificateAuthority::Keys {
  net::TlsCertificate authority;
};

CertificateAuthority::CertificateAuthority(const std::string& name) {
  Result<net::TlsCertificate> made = net::internal::make_authority(
      {.common_name = name, .valid_from = std::chrono::hours(-24 * 365), .valid_until = std::chrono::hours(24)});
  SKERRY_CHECK(made, "OpenSSL cannot create a CA");
  certificate_ = made->chain;
  keys_ = std::make_unique<Keys>(Keys{*std::move(made)});
}

CertificateAuthority::~CertificateAuthority() = default;

net::TlsCertificate CertificateAuthority::issue(const Subject& subject) const {
  Result<net::TlsCertificate> issued = net::internal::issue_certificate(
      {subject.common_name, subject.names, subject.valid_from, subject.valid_until}, keys_->authority);
  SKERRY_CHECK(issued, "OpenSSL rejected a certificate extension; check Subject::names");
  return *std::move(issued);
}

}  // namespace skerry::testing
