// SPDX-License-Identifier: Apache-2.0
//
// Credentials: what the client of the running gRPC call has shown of itself: the token that it got when it logged in,
// or the common name in its certificate. It travels with the task's context, so that a lock or an election, which makes
// several requests for its client, makes them in that client's name.
#pragma once

#include <string_view>

namespace skerry::platform::etcd {

/// Both empty for a client that shows nothing. Valid as long as the call.
struct Credentials {
  std::string_view token;
  std::string_view certificate_name;
};

/// Empty where the running task serves no call.
Credentials credentials_of_call();

}  // namespace skerry::platform::etcd
