// SPDX-License-Identifier: Apache-2.0
//
// Where the gateway keeps the public keys of issuers, for a start during their outage. The process supplies it in
// GatewayOptions::settings.
#pragma once

#include <string>

namespace skerry::platform::gateway {

struct KeyFolder {
  /// Empty to keep none.
  std::string path;
};

}  // namespace skerry::platform::gateway
