// SPDX-License-Identifier: Apache-2.0
//
// A client's validated options and parsed URL. All its connections share them.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "skerry/async/sync.h"
#include "skerry/redis/client_options.h"
#include "skerry/redis/routing/deployment.h"

namespace skerry::redis::internal {

struct Settings {
  /// Includes the credentials and TLS files of the URL.
  ClientOptions options;
  Deployment deployment = Deployment::kStandalone;
  /// The server, some nodes of the cluster, or the sentinels.
  std::vector<net::HostPort> seeds;
  /// The name under which the sentinels monitor the primary.
  std::string primary_name;
  unsigned database = 0;
  bool uses_tls = false;
  std::shared_ptr<net::TlsClient> tls;
  /// Set when the last copy of the client is gone.
  mutable Event closed;
};

/// Leaves `tls` null and reads no files. Errors never quote the URL, which may hold a password.
Result<std::shared_ptr<Settings>> parse_settings(ClientOptions options);

}  // namespace skerry::redis::internal
