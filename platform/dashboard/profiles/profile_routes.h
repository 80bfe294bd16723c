// SPDX-License-Identifier: Apache-2.0
//
// The routes of the Profiles page. The collector answers those for stored profiles. /api/profiles/live asks an instance
// for a profile now, and keeps the last few, so that the page can filter or download the one that it shows.
#pragma once

#include <cstddef>
#include <deque>
#include <mutex>
#include <string>

#include "platform/dashboard/api/group_context.h"
#include "skerry/profile/internal/profile_kind.h"

namespace skerry::platform::dashboard {

inline constexpr std::size_t kMaxKeptLiveProfiles = 8;
/// Within the time that `skerry ctl` and common proxies wait for a response.
inline constexpr int kMaxLiveProfileSeconds = 50;

class ProfileRoutes : public ApiGroup {
 public:
  explicit ProfileRoutes(const GroupContext& context) : context_(context) {}

  void add_routes(http::Routes& routes) override;

 private:
  struct Taken {
    std::string id;
    profile::ProfileKind kind;
    std::string instance;
    std::string version;
    std::string file;
  };

  Task<http::Response> serve_live(http::Request request);
  Task<Taken> take(http::Query query, profile::ProfileKind kind);
  Result<Taken> find(std::string_view id) const;

  const GroupContext context_;
  mutable std::mutex mutex_;
  /// Oldest first.
  std::deque<Taken> kept_;
};

}  // namespace skerry::platform::dashboard
