// SPDX-License-Identifier: Apache-2.0
//
// A second base class of the registries that are asked for each service separately, which costs a connection or
// repeated queries. It tells a Directory how many services it may request.
#pragma once

#include <cstddef>

namespace skerry::discovery {

inline constexpr std::size_t kDefaultMaxServices = 1'000;

struct ServiceLimit {
  /// The parameter of that name in the registry's URL.
  std::size_t max_services = kDefaultMaxServices;
};

}  // namespace skerry::discovery
