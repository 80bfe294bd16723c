// SPDX-License-Identifier: Apache-2.0
//
// Interim (1xx) responses precede the final response. The common one is 103 Early Hints (RFC 8297), whose Link headers
// let a browser load styles and scripts while the server is still preparing the page. A handler sends them with
// send_interim, and a client receives them with an InterimObserver. Statuses 100 and 101 are not included: connections
// handle those themselves.
#pragma once

#include <cstddef>
#include <functional>
#include <utility>

#include "skerry/http/head.h"
#include "skerry/http/internal/task_local.h"

namespace skerry::http {

/// The limits on the number of interim responses to one request, and on their total header list size.
inline constexpr std::size_t kMaxInterimResponses = 8;
inline constexpr std::size_t kMaxInterimBytes = 32 * 1024;

/// Sends an interim response to the request that the running task is handling. Does not wait. Returns false and sends
/// nothing if the status is not 102 to 199, a limit is exceeded, the client uses HTTP/1.0 or has disconnected, or the
/// caller is not the handler's own task.
bool send_interim(const ResponseHead& head);

/// While it exists, receives the interim responses to the requests that the running task awaits, up to the limits
/// above. Without an observer, a client skips them. Must be a local variable of a task.
class InterimObserver {
 public:
  using Callback = std::function<void(const ResponseHead&)>;
  explicit InterimObserver(Callback callback) : callback_(std::move(callback)) {}

 private:
  mutable internal::TaskLocal<Callback> callback_;
};

}  // namespace skerry::http
