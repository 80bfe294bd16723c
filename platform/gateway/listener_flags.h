// SPDX-License-Identifier: Apache-2.0
//
// What the command line puts in place of keys of the `tls` section. Store it in GatewayOptions::settings.
#pragma once

#include <string>

#include "skerry/net/tls.h"

namespace skerry::platform::gateway {

/// An empty member leaves the section's keys in effect.
struct ListenerFlags {
  /// Replaces `cert`, `key` and `certificates`.
  net::TlsCertificate certificate = {};
  /// Replaces `client_ca`, and makes the client's certificate mandatory.
  std::string client_ca = {};
};

}  // namespace skerry::platform::gateway
