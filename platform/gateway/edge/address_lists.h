// SPDX-License-Identifier: Apache-2.0
//
// Admits or refuses a route's clients by their address.
#pragma once

#include <optional>
#include <string_view>

#include "platform/gateway/trusted_proxies.h"
#include "platform/settings/setting_types.h"

namespace skerry::platform::gateway {

struct AddressKeys {
  std::optional<TrustedProxies> allowed;
  std::optional<TrustedProxies> denied;

  void declare(Fields& fields);
  bool admits(std::string_view client) const {
    return (!allowed || allowed->contains(client)) && (!denied || !denied->contains(client));
  }
};

}  // namespace skerry::platform::gateway
