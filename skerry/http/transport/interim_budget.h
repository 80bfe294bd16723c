// SPDX-License-Identifier: Apache-2.0
//
// InterimBudget enforces the limits on the interim responses to one request, in both the server and the client.
#pragma once

#include <cstddef>

#include "skerry/http/interim.h"

namespace skerry::http::internal {

class InterimBudget {
 public:
  /// Counts the response and returns whether it may be passed on.
  bool admit(const ResponseHead& head) {
    if (head.status < 102 || head.status > 199) return false;
    bytes_ += head.headers.list_size_bytes();
    return ++count_ <= kMaxInterimResponses && bytes_ <= kMaxInterimBytes;
  }

 private:
  std::size_t count_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace skerry::http::internal
