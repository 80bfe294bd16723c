// SPDX-License-Identifier: Apache-2.0
#include "platform/deploy/manifest_text.h"

#include <gtest/gtest.h>

#include "skerry/base/json.h"
#include "skerry/config/yaml.h"

namespace skerry::platform::deploy {
namespace {

TEST(ManifestText, fills_a_pattern_once_and_leaves_out_what_is_absent) {
  const json::value made = from_pattern("{a: $0, b: $1, c: [$1, $2], d: [$1], e: {}}", "$2", nullptr, 7);
  EXPECT_EQ(json_text(made), R"({"a":"$2","c":[7],"e":{}})");
}

TEST(ManifestText, writes_block_style) {
  EXPECT_EQ(yaml_text(from_pattern("{kind: A, list: [{x: 1, z: [a]}, 'no'], file: $0}", "a: 1\n\nb: 2\n")),
            "kind: A\nlist:\n  - x: 1\n    z:\n      - a\n  - \"no\"\nfile: |\n  a: 1\n\n  b: 2\n");
}

TEST(ManifestText, every_string_reads_back_unchanged) {
  for (const char* text : {"", "1.10", "null", "a: b", "#x", " a\n", "a\n\n", "a\r\n", "\n", "a\n b\n", "é\n", "*x",
                           "- a", "a\n---\nb\n", "\"", "~"}) {
    json::object document;
    document[text].emplace_array().emplace_back(text);
    document["k"] = text;
    EXPECT_EQ(json_text(config::parse_yaml(yaml_text(document)).value()), json_text(document));
  }
}

}  // namespace
}  // namespace skerry::platform::deploy
