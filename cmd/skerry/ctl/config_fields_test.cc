// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/ctl/config_fields.h"

#include <gtest/gtest.h>

namespace skerry::cmd {
namespace {

TEST(ConfigFields, an_assignment_keeps_the_other_fields) {
  const config::Document current{config::Format::kJson, R"({"limit":{"rate":5,"burst":9},"old":1})"};
  EXPECT_EQ(assign_fields(current, {"log_level=debug", "limit.rate=7", "old=null", "no.such=null"}).value(),
            R"({"limit":{"rate":7,"burst":9},"log_level":"debug"})"
            "\n");
  EXPECT_EQ(assign_fields(std::nullopt, {"a.b=x=y"}).value(), "{\"a\":{\"b\":\"x=y\"}}\n");
}

TEST(ConfigFields, an_assignment_that_would_lose_something_is_refused) {
  const config::Document json{config::Format::kJson, R"({"old":1})"};
  for (const char* assignment : {"old", "=1", "old.part=1"}) EXPECT_FALSE(assign_fields(json, {assignment}));
  EXPECT_FALSE(assign_fields(config::Document{config::Format::kYaml, "# why\nold: 1"}, {"old=2"}));
}

TEST(ConfigFields, a_replacement_names_what_it_removes) {
  EXPECT_EQ(removed_fields(R"({"a":{"b":1,"c":2},"d":3,"e":4})", R"({"a":{"b":5},"e":6,"f":7})"),
            (std::vector<std::string>{"a.c", "d"}));
  EXPECT_TRUE(removed_fields("plain text", "{}").empty());
}

}  // namespace
}  // namespace skerry::cmd
