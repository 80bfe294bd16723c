// SPDX-License-Identifier: Apache-2.0
#include "platform/dev/dev_finder.h"

#include <gtest/gtest.h>

#include <string>

namespace skerry::platform {
namespace {

std::string data_near(const char* here) {
  const std::vector<RunningDev> running{{"/repo/shop/.skerry", "/repo"}, {"/var/mail", "/repo/mail"}};
  std::string found;
  for (const RunningDev& dev : devs_near(running, here)) found += dev.data.string() + ";";
  return found;
}

TEST(DevFinder, prefers_the_platform_of_the_current_directory) {
  for (const char* here : {"/repo", "/repo/shop/src", "/repo/build"}) {
    EXPECT_EQ(data_near(here), "/repo/shop/.skerry;") << here;
  }
  EXPECT_EQ(data_near("/repo/mail"), "/var/mail;");
  EXPECT_EQ(data_near("/"), "/repo/shop/.skerry;/var/mail;");
}

TEST(DevFinder, ignores_the_platforms_of_unrelated_directories) {
  for (const char* here : {"/repository", "/var/log", ""}) EXPECT_EQ(data_near(here), "") << here;
}

}  // namespace
}  // namespace skerry::platform
