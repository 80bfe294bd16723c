// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/queues/backlog_watch.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

TEST(BacklogWatch, a_queue_is_behind_until_its_backlog_shrinks) {
  BacklogWatch watch;
  const auto is_behind = [&](int second, std::int64_t waiting) {
    const BacklogWatch::Clock::time_point now{std::chrono::seconds(second)};
    return watch.look({{.name = "mails", .waiting = waiting, .workers = 1}}, now).contains("mails");
  };
  EXPECT_FALSE(is_behind(0, 5));
  EXPECT_FALSE(is_behind(20, 9));
  EXPECT_TRUE(is_behind(30, 9));
  EXPECT_FALSE(is_behind(40, 8));
  EXPECT_FALSE(is_behind(60, 0));
  EXPECT_FALSE(is_behind(80, 9));
}

}  // namespace
}  // namespace skerry::platform
