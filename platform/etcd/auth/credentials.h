// SPDX-License-Identifier: Apache-2.0
//
// Credentials identify the client of the current gRPC call, by its login token or the common name of its certificate.
// They travel in the task's context, so the requests that a lock or an election makes run on behalf of that client.
#pragma once

#include <string_view>

namespace skerry::platform::etcd {

/// Both empty if the client presents no credentials. Valid for the duration of the call.
struct Credentials {
  std::string_view token;
  std::string_view certificate_name;
};

/// Empty if the current task is not serving a call.
Credentials credentials_of_call();

}  // namespace skerry::platform::etcd
