// SPDX-License-Identifier: Apache-2.0
//
// Tells whether a handler's 401 or 403 is certainly its own, which it is only if no call of the whole process was
// refused meanwhile. Neither the error nor the task tells: a handler can reword an error, return another server's
// response, or have another task make the call.
#pragma once

#include <cstdint>

namespace skerry::http::internal {

class RefusedCalls {
 public:
  /// Whether a call was refused since the construction.
  bool any() const { return count() != before_; }

  /// Clients call it with the status that a server answers with, also one in this process. Thread-safe.
  static void note(int status);

 private:
  static std::uint64_t count();

  const std::uint64_t before_ = count();
};

}  // namespace skerry::http::internal
