// SPDX-License-Identifier: Apache-2.0
//
// Exchange is one request on its way through the gateway, as a stage of your own sees it (skerry/gateway/program.h).
#pragma once

#include <string_view>

#include "skerry/auth/identity.h"
#include "skerry/http/message.h"

namespace skerry::gateway {

namespace internal {
struct ExchangeState;
}

/// A handle that is cheap to copy. It is valid until the stage has returned its response, and only on that worker.
class Exchange {
 public:
  explicit Exchange(internal::ExchangeState* state) : state_(state) {}

  /// Later stages and the upstream see your changes, but the route stays the same. A changed target is not checked for
  /// admin paths. If you read the body, assign a new one.
  http::Request& request() const;
  /// Whom the route's `auth` has identified. Null for an anonymous caller, and before authentication.
  const auth::Identity* identity() const;
  /// The client's IP address, as reported by trusted proxies.
  std::string_view client_address() const;
  /// The route's name.
  std::string_view route() const;
  std::string_view request_id() const;

  /// Passes the request on. An error is the gateway's own, such as a timeout; the upstream's 500 is a response. A
  /// second call fails with INTERNAL.
  Task<http::Response> next() const;

 private:
  internal::ExchangeState* state_;
};

}  // namespace skerry::gateway
