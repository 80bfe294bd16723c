// SPDX-License-Identifier: Apache-2.0
//
// A throwaway certificate authority (CA) for TLS tests. It generates keys and certificates in memory, so none have to
// be committed to a repository. Do not use it in production.
//
//   const skerry::testing::CertificateAuthority authority;
//   auto server = net::TlsServer::make({.certificates = {authority.issue({.names = {"localhost"}})}});
//   auto client = net::TlsClient::make({.ca = authority.certificate()});
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::testing {

class CertificateAuthority {
 public:
  struct Subject {
    std::string common_name = "test";
    /// Subject alternative names: host names, IP addresses and URIs (recognized by "://").
    std::vector<std::string> names = {"localhost", "127.0.0.1"};
    /// The validity period, relative to the system clock's current time. Negative values are in the past.
    std::chrono::hours valid_from{-1};
    std::chrono::hours valid_until{24};
  };

  /// Generates a P-256 key and a self-signed certificate with this common name. It expires in 24 hours.
  explicit CertificateAuthority(const std::string& name = "Test authority");
  ~CertificateAuthority();
  CertificateAuthority(const CertificateAuthority&) = delete;
  CertificateAuthority& operator=(const CertificateAuthority&) = delete;

  /// The CA certificate as PEM text, for TlsClientOptions::ca or TlsServerOptions::client_ca.
  const std::string& certificate() const { return certificate_; }
  /// Returns a new certificate and key as PEM text, for a server or a client. They may outlive the authority.
  net::TlsCertificate issue(const Subject& subject) const;

 private:
  struct Keys;
  std::unique_ptr<Keys> keys_;
  std::string certificate_;
};

}  // namespace skerry::testing
