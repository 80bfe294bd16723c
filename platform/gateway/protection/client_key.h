// SPDX-License-Identifier: Apache-2.0
//
// Circuit breakers and outlier detection tell clients apart, so that the failures that one of them provokes take no
// instance away from the others.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "platform/gateway/protection/mechanism.h"

namespace skerry::platform::gateway {

/// A hash of the client's address.
using ClientKey = std::uint64_t;
inline constexpr ClientKey kNoClient = 0;
inline constexpr ClientKey kEveryClient = 1;

inline ClientKey client_key_of(std::string_view address) { return std::hash<std::string_view>()(address); }

/// Tells the operator whom the mechanism keeps away from the instance, or did so last.
inline void show_affected_clients(Mechanism& mechanism, bool only_one) {
  mechanism.set_detail("affects", only_one ? "one client" : "all clients");
}

}  // namespace skerry::platform::gateway
