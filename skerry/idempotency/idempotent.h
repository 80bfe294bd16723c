// SPDX-License-Identifier: Apache-2.0
//
// Makes a POST safe to retry. For each caller and Idempotency-Key header, the handler runs once across all instances
// that share the database, and a retry gets the stored response (docs/build/idempotency.md). The response is stored
// after the handler's own transactions, so a crash in between leaves the outcome unknown, which a retry is told.
//
//   app.post("/payments", pay, {guard.middleware(), http::idempotent(db)});
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "skerry/http/middleware.h"

namespace skerry::sql {
class Database;
}

namespace skerry::http {

struct IdempotencyOptions {
  /// Answers 400 to a request without a key, instead of just running it.
  bool require_key = false;
  /// How long a key is remembered after its request.
  std::chrono::milliseconds retention = std::chrono::hours(24);
  /// The handler's deadline. It replaces any outer one, and the handler goes on if the client disconnects.
  std::chrono::milliseconds timeout = std::chrono::seconds(30);
  /// Lets a retry run the handler again after 429 or 5xx, a panic or a crash, when it may already have taken
  /// effect.
  bool rerun_after_failure = false;
  /// A larger request gets 413.
  std::size_t max_request_bytes = 1 << 20;
  /// A larger response is sent but not stored, like a streamed one, and a retry gets 410.
  std::size_t max_response_bytes = 256 << 10;
  /// Further keys get 429 until older ones expire. All anonymous callers count as one. The keys of all routes count
  /// together. Each middleware in each instance can exceed the limit by 1%, and by the number of simultaneous requests.
  std::int64_t max_keys_per_caller = 100'000;
  /// Returns whose keys a request uses. Must be thread-safe. By default, the guard in front says who is calling:
  /// the issuer and subject of the innermost verified caller. A retry then gets 422 if another guard admits someone
  /// else, or if it has another tenant. The tenant is the host name, the claim `tid`, and each header or claim whose
  /// name ends in tenant, org, organization, account, workspace, team, project, company or customer, with or without
  /// id, uuid, name, slug or code after it. A scope replaces all of this. Anonymous callers never get a verified one's
  /// response. Because it replaces the caller, a scope must name both the tenant and the caller.
  std::function<std::string(const Request&)> scope = nullptr;
};

/// `database` must outlive the requests, and gets the table skerry_idempotency with the first key. GET, HEAD and
/// OPTIONS pass through. A route is refused if it has neither a guard nor a `scope`, or if a guard comes after this
/// middleware. Add compress() and cors() before it, and middleware that reads the body after it.
///
/// A key has 1 to 255 printable ASCII characters, with or without quotes. Bodies are compared byte by byte, except for
/// the boundary of a form. Trailers are not stored. The handler's own 401 or 403 frees the key, unless a call in the
/// request's trace was refused in that way. If the instance dies, the key counts as running until `timeout` and 20 s
/// have passed. While the database is away, no handler starts, and a response waits up to 10 s to be stored. The detail
/// "reason" of a retry's error is IDEMPOTENCY_KEY_IN_USE (409), IDEMPOTENCY_KEY_REUSED (422),
/// IDEMPOTENCY_RESPONSE_NOT_STORED (410) or IDEMPOTENCY_OUTCOME_UNKNOWN (500). Later requests delete the expired rows.
Middleware idempotent(sql::Database& database, IdempotencyOptions options = {});

}  // namespace skerry::http
