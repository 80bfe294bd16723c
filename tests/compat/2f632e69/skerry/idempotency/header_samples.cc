// SPDX-License-Identifier: Apache-2.0
//
// The samples in this module's public headers, compiled by a test.
#include "skerry/auth/guard.h"
#include "skerry/http/routes.h"
#include "skerry/idempotency/idempotent.h"

namespace skerry {

void idempotent_sample(http::Routes& app, const http::Handler& pay, const auth::Guard& guard, sql::Database& db) {
  app.post("/payments", pay, {guard.middleware(), http::idempotent(db)});
}

}  // namespace skerry
