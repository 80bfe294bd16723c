// SPDX-License-Identifier: Apache-2.0
#include "platform/release/release_request.h"

#include <gtest/gtest.h>

namespace skerry::platform::release {
namespace {

TEST(ReleaseRequest, names_only_a_staged_file) {
  EXPECT_TRUE(ReleaseRequest{.staged = "incoming.1f"}.validate());
  EXPECT_TRUE(ReleaseRequest{.settings = "incoming.1f"}.validate());
  for (const char* name : {"", "/bin/sh", "lock", "incoming.1f/../../x", "incoming.smoke-test.todo"}) {
    EXPECT_FALSE((ReleaseRequest{.staged = "incoming.1f", .smoke_test = name}.validate())) << name;
    EXPECT_FALSE(ReleaseRequest{.settings = name}.validate()) << name;
    EXPECT_FALSE(ReleaseRequest{.staged = name}.validate()) << name;
  }
}

TEST(ReleaseRequest, has_no_field_that_an_earlier_skerry_refuses_unless_it_is_used) {
  for (const char* field : {"refusal", "ignored", "smoke", "conditions", "manual", "settings"})
    EXPECT_FALSE(to_json(ReleaseRequest()).contains(field)) << field;
}

TEST(ReleaseRequest, steps_rise_from_1_to_100) {
  using Steps = std::vector<std::uint32_t>;
  const auto accepts = [](Steps steps) {
    return ReleaseRequest{.staged = "incoming.1f", .steps = std::move(steps)}.validate().has_value();
  };
  for (const Steps& steps : {Steps{}, Steps{100}, Steps{1, 99}}) EXPECT_TRUE(accepts(steps));
  for (const Steps& steps : {Steps{0}, Steps{101}, Steps{50, 10}, Steps{5, 5}}) EXPECT_FALSE(accepts(steps));
}

}  // namespace
}  // namespace skerry::platform::release
