// SPDX-License-Identifier: Apache-2.0
//
// How to reach an identity provider.
#pragma once

#include <chrono>
#include <memory>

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
};

}  // namespace skerry::auth
