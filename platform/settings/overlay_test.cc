// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/overlay.h"

#include <gtest/gtest.h>

#include "skerry/base/json.h"
#include "skerry/config/yaml.h"

namespace skerry::platform {
namespace {

std::string overlaid(std::string_view project, std::string_view overlay) {
  boost::json::value document = *config::parse_yaml_as_strings(project);
  const Result<> merged = merge_overlay(document, *config::parse_yaml_as_strings(overlay));
  std::string text = merged ? json_text(document) : merged.error().message();
  std::erase(text, '"');
  return text;
}

TEST(Overlay, merges_mappings_replaces_lists_and_removes_null) {
  EXPECT_EQ(overlaid("s: {a: 1.10, b: [1, 2], c: 3}", "s: {b: [3], c: null, d: 4}"), "{s:{a:1.10,b:[3],d:4}}");
  EXPECT_EQ(overlaid("s: {a: 1}", "s:"), "{s:{a:1}}");
  EXPECT_TRUE(overlaid("s: {a: 1}", "").contains("the overlay is empty"));
}

TEST(Overlay, matches_services_and_variables_by_name) {
  EXPECT_EQ(overlaid("services: [{name: a}, {name: b, env: [X=1, Y=2]}]",
                     "services: [{name: c}, {name: b, env: [Y=3=4, Z]}, {name: a, remove: true}]"),
            "{services:[{name:b,env:{X:1,Y:3=4,Z:null}},{name:c}]}");
  EXPECT_EQ(overlaid("services: [{name: a, env: [X=1, Y=2]}]", "services: [{name: a, env: {Y: null}}]"),
            "{services:[{name:a,env:{X:1}}]}");
}

TEST(Overlay, refuses_entries_that_match_nothing_or_twice) {
  for (const std::string entry :
       {"{name: a}", "{instances: 2}", "b", "{name: c, remove: true}", "{name: b, remove: no}"}) {
    EXPECT_TRUE(
        overlaid("services: [{name: a}, {name: b}]", "services: [{name: a}, " + entry + "]").starts_with("services[1]"))
        << entry;
  }
}

}  // namespace

}  // namespace skerry::platform
