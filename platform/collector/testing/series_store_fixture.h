// SPDX-License-Identifier: Apache-2.0
//
// SeriesStoreFixture opens a series store on an in-memory disk, with a clock that the test moves.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_store.h"
#include "skerry/base/clock.h"
#include "skerry/disk/memory_disk.h"

namespace skerry::platform::collector::fixtures {

class SeriesStoreFixture : public ::testing::Test {
 protected:
  SeriesStoreFixture() {
    clock_.system += std::chrono::seconds(1'700'000'000);
    skerry::internal::set_thread_clock(&clock_);
    reopen();
  }
  ~SeriesStoreFixture() override { skerry::internal::set_thread_clock(nullptr); }

  /// Does not close the store, as in a crash.
  void reopen() {
    store_.reset();
    store_ = SeriesStore::open(*disk_, "metrics", settings_).value();
  }
  void pass(std::chrono::milliseconds time) {
    clock_.system += time;
    clock_.steady += time;
  }
  /// The samples by Labels::to_string().
  std::map<std::string, std::vector<Sample>> select(const std::vector<Matcher>& matchers = {},
                                                    TimeRange range = {0, INT64_MAX}) const {
    std::map<std::string, std::vector<Sample>> found;
    const Result<> selected = store_->select(matchers, range, [&](const Labels& labels, auto samples) -> Result<> {
      EXPECT_TRUE(found.emplace(labels.to_string(), std::vector<Sample>(samples.begin(), samples.end())).second);
      return {};
    });
    EXPECT_TRUE(selected);
    return found;
  }
  /// The native histograms of a metric, by time.
  std::map<Timestamp, NativeHistogram> histograms(const std::string& metric) const {
    std::map<Timestamp, NativeHistogram> found;
    const Matcher name = Matcher::equal("__name__", metric);
    MemoryBudget budget(kDefaultQueryBytes);
    EXPECT_TRUE(store_->select_within(budget, {&name, 1}, {0, INT64_MAX}, [&](const Labels&, auto samples, auto all) {
      for (std::size_t i = 0; i < all.size(); ++i) {
        if (all[i] != nullptr) found[samples[i].time] = *all[i];
      }
      return Result<>();
    }));
    return found;
  }
  /// The newest value of each series of a metric, by its other labels.
  std::map<std::string, double> newest(const std::string& metric) const {
    std::map<std::string, double> values;
    const Matcher name = Matcher::equal("__name__", metric);
    EXPECT_TRUE(store_->select({&name, 1}, {0, INT64_MAX}, [&](Labels labels, auto samples) -> Result<> {
      labels.set("__name__", "");
      values[labels.to_string()] = samples.back().value;
      return {};
    }));
    return values;
  }
  std::uint64_t dropped(SampleDrop reason) const {
    return store_->statistics().dropped[static_cast<std::size_t>(reason)];
  }

  skerry::internal::SimulatedClock clock_;
  std::unique_ptr<disk::MemoryDisk> disk_ = std::make_unique<disk::MemoryDisk>();
  MetricsSettings settings_;
  std::unique_ptr<SeriesStore> store_;
};

}  // namespace skerry::platform::collector::fixtures
