// SPDX-License-Identifier: Apache-2.0
//
// Host is one server of a database URL.
#pragma once

#include <cstdint>
#include <map>
#include <string>

namespace skerry::sql::internal {

/// The settings of a connection, under libpq's names.
using Keywords = std::map<std::string, std::string>;

struct Host {
  /// A name, an IP address or a socket directory. If empty, libpq chooses.
  std::string name;
  std::uint16_t port = 0;
  bool needs_lookup = false;
  Keywords keywords;
};

}  // namespace skerry::sql::internal
