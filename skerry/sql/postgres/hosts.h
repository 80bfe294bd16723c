// SPDX-License-Identifier: Apache-2.0
//
// Splits a PostgreSQL URL into its hosts. libpq could try them itself, but its asynchronous interface has no timeout
// per host and blocks while it resolves names.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::sql::internal::postgres {

/// libpq's connection keywords and their values.
using Keywords = std::map<std::string, std::string>;

struct Host {
  /// A name, an IP address or a socket directory. If empty, libpq chooses.
  std::string name;
  std::uint16_t port = 0;
  bool needs_lookup = false;
  Keywords keywords;
};

/// Returns at least one host. Fails with INVALID_ARGUMENT, and never quotes the URL, which may hold a password.
Result<std::vector<Host>> parse_hosts(const std::string& url);

}  // namespace skerry::sql::internal::postgres
