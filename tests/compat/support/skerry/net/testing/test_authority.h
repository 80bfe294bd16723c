// SPDX-License-Identifier: Apache-2.0
//
// TestAuthority: an authority that lives as long as a test and issues certificates for it, so that none is kept in the
// repository.
//
//   TestAuthority authority;
//   auto server = net::TlsServer::make({.certificates = {authority.issue({.names = {"localhost"}})}});
//   auto client = net::TlsClient::make({.ca = authority.certificate()});
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "skerry/net/tls.h"

namespace skerry::net::testing {

class TestAuthority {
 public:
  struct Subject {
    std::string common_name = "test";
    /// Host names, IP addresses, and URIs (with "://").
    std::vector<std::string> names = {"localhost", "127.0.0.1"};
    std::chrono::hours valid_from{-1};
    std::chrono::hours valid_until{24};
  };

  explicit TestAuthority(const std::string& name = "Test authority");
  ~TestAuthority();
  TestAuthority(const TestAuthority&) = delete;
  TestAuthority& operator=(const TestAuthority&) = delete;

  /// In PEM.
  const std::string& certificate() const { return certificate_; }
  /// Certificate and key, in PEM.
  TlsCertificate issue(const Subject& subject) const;

 private:
  struct Keys;
  std::unique_ptr<Keys> keys_;
  std::string certificate_;
};

}  // namespace skerry::net::testing
