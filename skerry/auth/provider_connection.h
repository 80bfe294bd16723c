// SPDX-License-Identifier: Apache-2.0
//
// How to reach an identity provider.
#pragma once

#include <chrono>
#include <memory>
#include <string>

#include "skerry/http/resolver.h"
#include "skerry/net/tls.h"

namespace skerry::auth {

struct ProviderConnection {
  /// The timeout for one call, including its response body.
  std::chrono::milliseconds timeout{5'000};
  /// If null, the system's certificate authorities are trusted.
  std::shared_ptr<net::TlsClient> tls = nullptr;
  /// Lets a URL name a service, as in "http://user/jwks". If null, hosts are looked up in DNS.
  std::shared_ptr<http::Resolver> resolver = nullptr;
  /// If set, the issuer's public keys are kept in this folder, for a start during an outage. JwksOptions::max_age
  /// applies to them too. Whoever can write there can forge tokens.
  std::string key_folder = {};
};

}  // namespace skerry::auth
