// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/native_histogram.h"

#include <gtest/gtest.h>

#include <cmath>
#include <random>

namespace skerry::platform::collector {
namespace {

using Counts = NativeHistogram::Buckets;

TEST(NativeHistogram, adding_gives_what_observing_everything_at_the_lower_resolution_gives) {
  // NOLINTNEXTLINE(bugprone-random-generator-seed): the test must be reproducible.
  std::mt19937 random(1);
  NativeHistogram fine{.schema = 5};
  NativeHistogram coarse{.schema = -1};
  NativeHistogram both = coarse;
  for (int i = 0; i < 2000; ++i) {
    const double value = std::ldexp(static_cast<double>(random() % 2001) - 1000, -static_cast<int>(random() % 12));
    observe(i % 2 == 0 ? fine : coarse, value);
    observe(both, value);
  }
  EXPECT_EQ(add(fine, coarse), Addition::kDone);
  EXPECT_TRUE(has_same_values(fine, both));
  EXPECT_EQ(add(fine, both, -1), Addition::kDone);
  EXPECT_EQ(fine.buckets(), 0U);
  EXPECT_TRUE(fine.is_gauge);
}

TEST(NativeHistogram, a_zero_bucket_widens_to_the_end_of_the_bucket_that_it_cuts) {
  NativeHistogram narrow{.count = 3, .positive = {{0, 1}, {2, 2}}};
  add(narrow, {.count = 5, .zero_threshold = 0.75, .zero_count = 4, .negative = {{1, 1}}});
  EXPECT_EQ(narrow.zero_threshold, 1);
  EXPECT_EQ(narrow.zero_count, 5);
  EXPECT_EQ(narrow.positive, (Counts{{2, 2}}));
  EXPECT_EQ(narrow.negative, (Counts{{1, 1}}));
}

TEST(NativeHistogram, custom_buckets_add_up_at_their_common_bounds) {
  NativeHistogram a{.schema = kCustomSchema, .positive = {{0, 1}, {1, 2}, {2, 4}}, .custom_bounds = {1, 5}};
  const NativeHistogram b{.schema = kCustomSchema, .positive = {{0, 8}, {1, 16}}, .custom_bounds = {5, 9}};
  EXPECT_EQ(add(a, b), Addition::kBoundsDropped);
  EXPECT_EQ(a.custom_bounds, std::vector<double>{5});
  EXPECT_EQ(a.positive, (Counts{{0, 11}, {1, 20}}));
  EXPECT_EQ(add(a, NativeHistogram()), Addition::kIncompatible);
}

TEST(NativeHistogram, a_reset_shows_in_any_bucket_but_a_lower_resolution_is_none) {
  const NativeHistogram before{.schema = 1, .count = 3, .positive = {{1, 1}, {2, 2}}};
  EXPECT_FALSE(is_reset(before, before));
  EXPECT_TRUE(is_reset(before, {.schema = 1, .count = 9, .positive = {{2, 9}}}));
  EXPECT_FALSE(is_reset(before, {.schema = 0, .count = 3, .positive = {{1, 3}}}));
  EXPECT_TRUE(is_reset(before, {.schema = 0, .count = 4, .positive = {{1, 2}, {2, 2}}}));
  EXPECT_TRUE(is_reset(before, {.schema = 2, .count = 9, .positive = {{1, 3}, {2, 3}, {4, 3}}}));
  EXPECT_FALSE(is_reset(before, {.schema = 1, .count = 3, .zero_threshold = 2, .zero_count = 3}));
}

TEST(NativeHistogram, names_what_is_invalid) {
  const std::pair<NativeHistogram, std::string_view> cases[] = {
      {{.schema = -5}, "schema"},
      {{.count = -1}, "negative count"},
      {{.negative = {{1, -1}}}, "negative count"},
      {{.positive = {{2, 1}, {2, 1}}}, "overlap"},
      {{.positive = {{INT32_MAX, 1}}}, "out of range"},
      {{.zero_threshold = std::nan("")}, "zero threshold"},
      {{.custom_bounds = {1}}, "also custom bounds"},
      {{.schema = kCustomSchema, .custom_bounds = {2, 1}}, "ascend"},
      {{.schema = kCustomSchema, .zero_count = 1}, "zero bucket"},
      {{.schema = kCustomSchema, .positive = {{2, 1}}, .custom_bounds = {1}}, "more buckets"},
      {{.schema = kCustomSchema, .custom_bounds = std::vector<double>(kMaxHistogramBuckets)}, "2048"}};
  for (const auto& [histogram, expected] : cases)
    EXPECT_TRUE(histogram_problem(histogram).contains(expected)) << expected;
  EXPECT_EQ(histogram_problem({.schema = kCustomSchema, .positive = {{1, 1}}, .custom_bounds = {1}}), "");
}

}  // namespace
}  // namespace skerry::platform::collector
