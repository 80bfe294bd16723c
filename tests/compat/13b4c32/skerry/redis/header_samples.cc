// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/redis/client.h"

namespace skerry::samples {

Task<> client_sample() {
  const redis::Client client = co_await redis::Client::make({.url = "redis://localhost"});
  const redis::Reply visits = co_await client.call("INCRBY", "visits", 1);
}

}  // namespace skerry::samples
