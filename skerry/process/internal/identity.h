// SPDX-License-Identifier: Apache-2.0
//
// A process's identity for mutual TLS between services: a directory with tls.crt, tls.key and ca.crt, as `skerry dev`
// writes it and as Kubernetes mounts a cert-manager Secret. Replaced files take effect without a restart.
#pragma once

#include <filesystem>
#include <memory>

#include "skerry/base/result.h"
#include "skerry/net/tls.h"

namespace skerry::internal {

inline constexpr const char* kIdentityVariable = "SKERRY_IDENTITY";
inline constexpr const char* kIdentityCertificate = "tls.crt";
inline constexpr const char* kIdentityKey = "tls.key";
inline constexpr const char* kIdentityAuthority = "ca.crt";

struct Identity {
  /// Accepts only clients with a certificate from the same CA.
  std::shared_ptr<net::TlsServer> server;
  /// A net::internal::ServiceTlsClient.
  std::shared_ptr<net::TlsClient> client;
};

/// Errors name the variable and the file.
Result<Identity> load_identity(const std::filesystem::path& directory);

}  // namespace skerry::internal
