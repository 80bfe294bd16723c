// SPDX-License-Identifier: Apache-2.0
//
// The profile routes of the query port, which the dashboard passes on (docs/reference/dashboard-api.md):
//
//   GET /api/profiles/services    the services with stored profiles, and whether more are being taken
//   GET /api/profiles             the merged profiles of a service, or their difference from others
#pragma once

#include <cstddef>

#include "platform/collector/profiles/profile_store.h"
#include "skerry/async/sync.h"
#include "skerry/http/routes.h"

namespace skerry::platform::collector {

/// Further queries wait for their turn.
inline constexpr std::size_t kMaxProfileQueries = 2;

class ProfileApi {
 public:
  /// `store` must outlive this object, and this object the routes.
  ProfileApi(const ProfileStore& store, bool is_continuous) : store_(store), is_continuous_(is_continuous) {}
  void add_routes(http::Routes& routes);

 private:
  Task<http::Response> list_services();
  Task<http::Response> query(http::Request request);

  const ProfileStore& store_;
  const bool is_continuous_;
  Semaphore turns_{kMaxProfileQueries};
};

}  // namespace skerry::platform::collector
