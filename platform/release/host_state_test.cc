// SPDX-License-Identifier: Apache-2.0
#include "platform/release/host_state.h"

#include <gtest/gtest.h>

#include "platform/dashboard/api_group.h"
#include "skerry/base/clock.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::release {
namespace {

TEST(HostState, a_release_is_recent_for_a_day) {
  const disk::TemporaryDirectory data;
  for (const int hours : {23, 25}) {
    Release release;
    release.number = 2;
    release.state = ReleaseState::kCurrent;
    release.time = dashboard::format_time(system_now() - std::chrono::hours(hours));
    ServiceReleases releases;
    releases.service = "web";
    releases.releases.push_back(release);
    const HostState state = host_state_of(data.path(), releases, {}).value();
    EXPECT_EQ(state.current, 2U);
    EXPECT_EQ(state.is_recent, hours == 23);
  }
}

}  // namespace
}  // namespace skerry::platform::release
