// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/rule_storage.h"

#include <cmath>
#include <string>
#include <vector>

#include "platform/collector/testing/series_store_fixture.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

class RuleStorageTest : public fixtures::SeriesStoreFixture {
 protected:
  Result<WriteReport> write(const std::string& job, WriteOrigin origin, double value) {
    const Labels labels{{"__name__", job}};
    const LabelledSample sample{&labels, {sample_time_now(), value}};
    return store_->write(job, {.samples = {&sample, 1}, .origin = origin});
  }
  /// What an instant selector of a rule does.
  Result<> read(const std::string& name) {
    const Matcher matcher = Matcher::equal("__name__", name);
    MemoryBudget budget(kDefaultQueryBytes);
    return RuleStorage(*store_).select_within(budget, {&matcher, 1}, {sample_time_now() - 300'000, sample_time_now()},
                                              [](const Labels&, auto, auto) { return Result<>(); });
  }
  Result<std::size_t> record(const std::string& name, int count) {
    std::vector<Labels> labels;
    for (int id = 0; id < count; ++id) labels.push_back({{"__name__", name}, {"id", std::to_string(id)}});
    std::vector<LabelledSample> samples;
    for (const Labels& each : labels) samples.push_back({&each, {sample_time_now(), 1}});
    return RuleStorage(*store_).append("rules", samples);
  }
};

TEST_F(RuleStorageTest, a_rule_with_too_many_series_fails_and_leaves_room_for_the_others) {
  settings_.max_series = 200;
  reopen();
  const Result<std::size_t> flood = record("flood", 2000);
  ASSERT_FALSE(flood);
  EXPECT_TRUE(flood.error().message().contains("1800 of the rule's 2000 samples")) << flood.error().message();
  EXPECT_TRUE(flood.error().message().contains("max_series"));
  EXPECT_EQ(record("ALERTS", 5), 5U);
}

TEST_F(RuleStorageTest, scrapes_and_rules_continue_on_a_full_disk_and_are_saved_later) {
  ASSERT_TRUE(write("scraped", WriteOrigin::kScrape, 0));
  disk_->set_capacity(disk_->used_bytes());
  for (int minute = 1; minute <= 10; ++minute) {
    pass(1min);
    ASSERT_TRUE(write("scraped", WriteOrigin::kScrape, minute).value().unsaved);
    ASSERT_EQ(record("recorded", 1), 1U);
    store_->maintain();
    ASSERT_TRUE(read("scraped"));
    ASSERT_EQ(newest("scraped").at("{}"), minute);
  }
  EXPECT_EQ(store_->statistics().failed_writes, 20U);
  EXPECT_FALSE(store_->close());
  disk_->set_capacity(1 << 20);
  store_->maintain();
  pass(1min);
  EXPECT_FALSE(write("scraped", WriteOrigin::kScrape, 11).value().unsaved);
  reopen();
  EXPECT_EQ(select().at(R"({__name__="scraped"})").size(), 12U);
  EXPECT_EQ(select().at(R"({__name__="recorded", id="0"})").size(), 10U);
}

TEST_F(RuleStorageTest, a_rule_cannot_read_a_series_whose_samples_the_disk_refuses) {
  ASSERT_TRUE(write("pushed", WriteOrigin::kSender, 1));
  disk_->set_capacity(disk_->used_bytes());
  for (int hour = 0; hour < 4; ++hour) {
    pass(1h);
    ASSERT_FALSE(write("pushed", WriteOrigin::kSender, 1));
    store_->maintain();
    ASSERT_EQ(read("pushed").error().code(), Code::kUnavailable);
    ASSERT_TRUE(read("other"));
  }
  disk_->set_capacity(1 << 20);
  store_->maintain();
  EXPECT_FALSE(read("pushed")) << "the sender has not retried yet";
  ASSERT_TRUE(write("pushed", WriteOrigin::kSender, 1));
  EXPECT_TRUE(read("pushed"));
}

TEST_F(RuleStorageTest, the_memory_for_unsaved_samples_is_limited_and_shared) {
  settings_.max_unsaved_size = ByteSize{3200};
  reopen();
  disk_->set_capacity(1);
  int held = 0;
  for (; held < 1000 && write("noisy", WriteOrigin::kScrape, std::sin(held)); ++held) pass(1s);
  EXPECT_GT(held, 100);
  EXPECT_LT(held, 300);
  EXPECT_EQ(dropped(SampleDrop::kDisk), 1U);
  EXPECT_FALSE(read("noisy"));
  EXPECT_TRUE(write("quiet", WriteOrigin::kScrape, 1));
}

}  // namespace
}  // namespace skerry::platform::collector
