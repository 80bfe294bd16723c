// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/fields.h"

#include <gtest/gtest.h>

#include "platform/settings/nearest_key.h"

namespace skerry::platform {
namespace {

using namespace std::chrono_literals;
using Messages = std::vector<std::string>;

struct Pool {
  std::string name;
  int count = 1;
  std::uint64_t max_bytes = 2048;
  std::optional<std::chrono::milliseconds> timeout = 1min;
  std::vector<std::string> tags;

  void declare(Fields& fields) {
    fields.required("name", name, "");
    if (name.empty()) fields.refuse("name", "is empty");
    fields.add("count", count, "");
    if (count < 1) fields.refuse("count", "is too low");
    fields.add_size("max_bytes", max_bytes, "");
    timeout = fields.duration_or("timeout", "timeout_ms", timeout, "");
    fields.add("tags", tags, "");
  }
};

struct ReadPool {
  explicit ReadPool(std::string_view yaml, ReadingRules rules = {})
      : document(SettingsDocument::from_yaml(yaml).value()) {
    read_setting(document.root({}, std::move(rules)), pool);
    for (const std::string& mistake : document.mistakes()) mistakes.push_back(mistake.substr(0, mistake.find(';')));
  }

  SettingsDocument document;
  Pool pool;
  Messages mistakes;
};

TEST(Fields, reads_units_and_plain_numbers) {
  const ReadPool read("{name: a, max_bytes: 1.5MiB, timeout: 1h30m, tags: x}");
  EXPECT_EQ(read.mistakes, Messages());
  EXPECT_EQ(read.pool.max_bytes, 1536U * 1024);
  EXPECT_EQ(read.pool.timeout, 90min);
  EXPECT_EQ(read.pool.tags, Messages{"x"});
  EXPECT_EQ(ReadPool("max_bytes: 0xffffffffffffffff").pool.max_bytes, std::numeric_limits<std::uint64_t>::max());
  EXPECT_EQ(ReadPool("timeout_ms: 5").pool.timeout, 5ms);
}

TEST(Fields, reports_every_mistake_but_not_its_consequences) {
  EXPECT_EQ(ReadPool("{nmae: a, count: 0, timeout: 1s, timeout_ms: 1}").mistakes,
            (Messages{"timeout_ms: conflicts with `timeout`", "nmae: unknown field (did you mean name?)",
                      "count: is too low"}));
  EXPECT_EQ(ReadPool("{}").mistakes, Messages{"name: this field is required"});
}

TEST(Fields, a_deferred_value_hides_no_mistake_in_another_key) {
  const ReadingRules rules{.references = References::kDeferred};
  EXPECT_EQ(ReadPool("{name: 'file:x', count: '${N}', timeout: 0}", rules).mistakes,
            Messages{"timeout: expected 1ms to 49d"});
}

TEST(Fields, the_rules_decide_about_doubtful_values) {
  EXPECT_EQ(ReadPool("{name: a, tags: , max_bytes: 0.1}").mistakes, Messages());
  EXPECT_EQ(ReadPool("{name: a, tags: }", {.needs_values = true}).mistakes, Messages{"tags: the key has no value"});
  const ReadPool guarded("{name: a, count: , tags: x, max_bytes: 0.1}", {.guards_access = true});
  EXPECT_EQ(guarded.mistakes.size(), 2U);
  EXPECT_EQ(guarded.document.warnings().size(), 1U);
  const ReadPool unused("{name: ''}", {.is_unused = true});
  EXPECT_EQ(unused.mistakes, Messages());
  EXPECT_EQ(unused.document.warnings(), Messages{"name: is empty"});
}

TEST(Fields, keeps_a_limited_number_of_mistakes) {
  std::string yaml = "tags:\n";
  for (std::size_t i = 0; i <= kMaxMistakes; ++i) yaml += "- []\n";
  EXPECT_EQ(ReadPool(yaml).mistakes.size(), kMaxMistakes);
  EXPECT_FALSE(ReadPool(yaml).document.root()["tags"].elements().back().is_sound());
}

TEST(Fields, describes_the_keys_that_it_reads) {
  const SettingShape shape = shape_of<Pool>();
  Messages rows;
  for (const SettingShape& key : shape.parts) rows.push_back(key.key + " " + key.type_text() + " " + key.default_value);
  EXPECT_EQ(rows, (Messages{"name string ", "count integer 1", "max_bytes size 2KiB", "timeout duration 1m",
                            "timeout_ms integer ", "tags list of string "}));
  EXPECT_TRUE(shape.parts.at(0).is_required);
}

TEST(NearestKey, guesses_only_what_is_near) {
  constexpr std::string_view kKnown[] = {"min", "max", "idle_timeout", "start_timeout", "window"};
  for (const char* written : {"idleTimeout", "IDLE-TIMEOUT", "idel_timout", "idle_timeout_seconds", "idle"}) {
    EXPECT_EQ(nearest_key(written, kKnown), "idle_timeout") << written;
  }
  for (const char* written : {"", "cpu", "timeout"}) EXPECT_EQ(nearest_key(written, kKnown), "") << written;
}

}  // namespace
}  // namespace skerry::platform
