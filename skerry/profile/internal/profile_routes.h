// SPDX-License-Identifier: Apache-2.0
//
// The routes under /debug/pprof/, with the paths and parameters of Go's net/http/pprof, and a client for them.
#pragma once

#include <chrono>
#include <string>

#include "skerry/http/client.h"
#include "skerry/http/routes.h"
#include "skerry/profile/internal/profile.h"
#include "skerry/profile/internal/profile_kind.h"

namespace skerry::profile {

inline constexpr std::chrono::seconds kMaxProfileDuration{600};
/// The requests for heap profiles that a process serves at once.
inline constexpr int kMaxHeapRequests = 8;
/// How much longer than the sampling a client waits.
inline constexpr std::chrono::seconds kProfileGrace{15};

/// Keeps the routes that exist already.
void add_profile_routes(http::Routes& routes);

/// Asks the admin listener at host:port for a profile, and keeps the types of `kind`. A snapshot ignores `duration`,
/// and with a zero one, allocations count from the program's start. Only a CPU profile has a rate. Fails with
/// UNIMPLEMENTED if the program has no such routes.
Task<Profile> fetch_profile(http::Client* client, std::string admin_address, ProfileKind kind,
                            std::chrono::seconds duration, int rate);

}  // namespace skerry::profile
