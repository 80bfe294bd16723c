// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/cache/cache.h"

namespace skerry::samples {

using User = std::string;
Task<User> load(std::string id);

Task<> cache_sample(std::string id) {
  const auto users = co_await cache::Cache<User>::make({.name = "users"});
  User user = co_await users.get(id, [&] { return load(id); });
  co_await users.invalidate(id);
}

}  // namespace skerry::samples
