// SPDX-License-Identifier: Apache-2.0
//
// Native histograms and late samples in the head, its log and blocks.
#include <cmath>
#include <random>

#include "platform/collector/metrics/chunk.h"
#include "platform/collector/metrics/rule_storage.h"
#include "platform/collector/testing/series_store_fixture.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

class StoredHistograms : public fixtures::SeriesStoreFixture {
 protected:
  WriteReport put(Timestamp offset, double value, const NativeHistogram* histogram = nullptr) {
    const LabelledSample sample{&labels_, {start_ + offset, value}, histogram};
    return store_->write("a", {.samples = {&sample, 1}}).value();
  }
  WriteReport put(Timestamp offset, const NativeHistogram& histogram) { return put(offset, 0, &histogram); }
  std::string floats() const {
    std::string text;
    for (const auto& [labels, samples] : select()) {
      for (const Sample& sample : samples) text += fmt::format("{}={} ", sample.time - start_, sample.value);
    }
    return text;
  }
  /// Runs `check` on the head, on its replayed log, and on a block.
  void in_every_place(const std::function<void()>& check) {
    check();
    reopen();
    check();
    pass(3h);
    store_->maintain();
    reopen();
    store_->for_each_head([](const std::string&, const tsdb::Head& head) { EXPECT_EQ(head.samples(), 0U); });
    check();
  }

  const Labels labels_{{"__name__", "h"}};
  const Timestamp start_ = sample_time_now();
};

NativeHistogram next_random_histogram(NativeHistogram histogram, std::mt19937& random) {
  switch (random() % 12) {
    case 0:
      return {.schema = static_cast<int>(random() % 13) - 4, .is_gauge = random() % 2 == 0, .zero_threshold = 0x1p-128};
    case 1:
      return {.schema = kCustomSchema,
              .count = 3,
              .sum = std::nan(""),
              .positive = {{0, 1}, {2, 2}},
              .custom_bounds = {-1, 0.1}};
    case 2:
      multiply(histogram, random() % 2 == 0 ? 1.0 / 3 : 0x1p49);
      return histogram;
    case 3:
      return histogram;
    default:
      for (int i = 0; i < 20 && !histogram.is_custom(); ++i)
        observe(histogram, (static_cast<double>(random() % 999) - 99) / 7);
      return histogram;
  }
}

TEST_F(StoredHistograms, come_back_exactly_among_floats_and_stale_markers) {
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random(7);
  std::map<Timestamp, NativeHistogram> expected;
  std::size_t float_count = 0;
  NativeHistogram histogram;
  for (Timestamp offset = 0; offset < 4000; offset += 1 + static_cast<Timestamp>(random() % 3)) {
    if (random() % 200 == 0) {
      float_count += put(offset, random() % 2 == 0 ? 5 : stale_marker()).stored;
    } else {
      histogram = expected[start_ + offset] = next_random_histogram(histogram, random);
      ASSERT_EQ(put(offset, histogram).stored, 1U);
    }
  }
  in_every_place([&] {
    EXPECT_TRUE(std::ranges::equal(histograms("h"), expected, [](const auto& a, const auto& b) {
      return a.first == b.first && a.second.is_gauge == b.second.is_gauge && has_same_values(a.second, b.second);
    }));
    EXPECT_EQ(select().begin()->second.size(), float_count);
  });
}

TEST_F(StoredHistograms, a_busy_latency_takes_under_a_byte_per_bucket_and_an_idle_one_two_bits) {
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random(1);
  std::lognormal_distribution<double> latency(-4, 0.7);
  NativeHistogram histogram{.schema = 3};
  tsdb::ChunkEncoder busy;
  tsdb::ChunkEncoder idle;
  std::size_t buckets = 0;
  for (Timestamp i = 0; i < 480; ++i) {
    for (int k = 0; k < 150; ++k) observe(histogram, latency(random));
    busy.append(i * 15'000, histogram);
    buckets += histogram.buckets();
  }
  for (Timestamp i = 0; i < 480; ++i) idle.append(i * 15'000, histogram);
  std::string bytes;
  busy.copy_to(bytes);
  EXPECT_LT(bytes.size(), buckets * 2 / 3);
  bytes.clear();
  idle.copy_to(bytes);
  EXPECT_LT(bytes.size(), 480 / 4 + 4 * (tsdb::pack_histogram(histogram).size() + 16));
}

TEST_F(StoredHistograms, a_retry_is_a_duplicate_and_another_value_a_conflict_also_after_a_restart) {
  const NativeHistogram one{.count = 1, .positive = {{1, 1}}};
  put(0, one);
  reopen();
  EXPECT_EQ(put(0, one).count(SampleDrop::kDuplicate), 1U);
  EXPECT_EQ(put(0, {.count = 1, .positive = {{2, 1}}}).count(SampleDrop::kConflict), 1U);
  EXPECT_EQ(put(0, 1).count(SampleDrop::kConflict), 1U);
  EXPECT_EQ(put(-1, one).count(SampleDrop::kOutOfOrder), 1U);
}

TEST_F(StoredHistograms, an_invalid_one_is_dropped_with_the_reason_and_fails_its_rule) {
  const NativeHistogram negative{.count = -1};
  EXPECT_TRUE(put(0, negative).message.contains("negative count"));
  EXPECT_EQ(dropped(SampleDrop::kInvalidHistogram), 1U);
  const LabelledSample sample{&labels_, {start_, 0}, &negative};
  EXPECT_FALSE(RuleStorage(*store_).append("rules", {&sample, 1}));
  EXPECT_EQ(store_->statistics().active_series, 0U);
}

TEST_F(StoredHistograms, too_many_buckets_lower_the_resolution_and_count_against_the_memory_of_a_query) {
  NativeHistogram wide{.schema = 8, .count = 5000};
  for (std::int32_t index = 1; index <= 5000; ++index) wide.positive.push_back({index, 1});
  for (Timestamp offset = 0; offset < 100; ++offset, ++wide.sum) put(offset, wide);
  const NativeHistogram stored = histograms("h").at(start_);
  EXPECT_EQ(stored.schema, 6);
  EXPECT_EQ(stored.positive.size(), 1250U);
  EXPECT_EQ(stored.positive.back().count, 4);
  MemoryBudget budget(1024 * 1024);
  const Result<> read = store_->select_within(budget, {}, {0, INT64_MAX}, [](auto&&...) { return Result<>(); });
  EXPECT_EQ(read.error().code(), Code::kResourceExhausted);
  EXPECT_EQ(budget.left(), 1024U * 1024);
}

TEST_F(StoredHistograms, late_samples_within_the_window_take_their_place_and_the_first_value_stays) {
  settings_.out_of_order_window = 1s;
  reopen();
  put(500, 1);
  put(1500, 7);
  EXPECT_EQ(put(499, 2).count(SampleDrop::kOutOfOrder), 1U);
  EXPECT_EQ(put(1000, 7).stored, 1U);
  EXPECT_EQ(put(900, {.count = 1, .zero_count = 1}).stored, 1U);
  put(500, 9);
  put(700, 3);
  EXPECT_EQ(put(1500, 8).count(SampleDrop::kConflict), 1U);
  // The log must not take this for a repetition of the late value before it.
  put(1600, 7);
  in_every_place([&] {
    EXPECT_EQ(floats(), "500=1 700=3 1000=7 1500=7 1600=7 ");
    EXPECT_EQ(histograms("h").at(start_ + 900).count, 1);
  });
}

TEST_F(StoredHistograms, neither_a_zero_at_the_start_nor_a_scrape_may_be_late_and_a_late_sample_revives_nothing) {
  settings_.out_of_order_window = 1h;
  reopen();
  put(100, stale_marker());
  const LabelledSample late{&labels_, {start_, 0}};
  const std::uint32_t position = 0;
  EXPECT_EQ(store_->write("a", {.samples = {&late, 1}, .optional = {&position, 1}})->stored, 0U);
  EXPECT_EQ(store_->write("a", {.samples = {&late, 1}, .origin = WriteOrigin::kScrape})->stored, 0U);
  EXPECT_EQ(put(50, 1).stored, 1U);
  EXPECT_EQ(store_->statistics().active_series, 0U);
}

}  // namespace
}  // namespace skerry::platform::collector
