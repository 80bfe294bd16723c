// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/testing/series_store_fixture.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

class SeriesDeletionTest : public fixtures::SeriesStoreFixture {
 protected:
  /// Writes `keep`, `gone` and the histogram `wide` once a minute, with an exemplar each.
  void fill(int minutes) {
    for (int i = 0; i < minutes; ++i, pass(1min)) {
      const Sample sample{sample_time_now(), i * 1.1};
      const NativeHistogram histogram{.count = 1.0 + i, .positive = {{3, 1.0 + i}}};
      const std::vector<LabelledSample> samples{{&keep_, sample}, {&gone_, sample}, {&wide_, sample, &histogram}};
      const std::vector<LabelledExemplar> exemplars{{&keep_, {{}, sample}}, {&gone_, {{}, sample}}};
      ASSERT_EQ(store_->write("a", {samples, exemplars})->stored, 3U);
    }
  }
  Result<SeriesDeletion> erase(std::initializer_list<const char*> names, TimeRange range = {0, INT64_MAX}) {
    std::vector<std::vector<Matcher>> selectors;
    for (const char* name : names) selectors.push_back({Matcher::equal("__name__", name)});
    return store_->delete_series(selectors, range);
  }
  std::size_t count(const Labels& labels) const { return select()[labels.to_string()].size(); }

  const Labels keep_{{"__name__", "keep"}};
  const Labels gone_{{"__name__", "gone"}};
  const Labels wide_{{"__name__", "wide"}};
  const Timestamp start_ = sample_time_now();
};

TEST_F(SeriesDeletionTest, whole_series_leave_blocks_and_the_head_and_stay_gone_after_a_power_failure) {
  fill(300);
  EXPECT_EQ(erase({"gone", "wide", "gone"})->samples, 600U);
  EXPECT_EQ(store_->statistics().active_series, 1U);
  store_.reset();
  disk_->restart(1);
  reopen();
  std::vector<Labels> listed;
  store_->select_labels({}, {0, INT64_MAX}, [&](const Labels& labels) { listed.push_back(labels); });
  EXPECT_EQ(listed, std::vector{keep_});
  EXPECT_EQ(count(keep_), 300U);
  const std::vector<SeriesExemplars> exemplars = store_->exemplars({}, {0, INT64_MAX});
  ASSERT_EQ(exemplars.size(), 1U);
  EXPECT_EQ(exemplars[0].series, keep_);
  EXPECT_EQ(exemplars[0].exemplars.size(), 300U);
  EXPECT_EQ(erase({"keep"})->samples, 300U);
  EXPECT_EQ(store_->statistics().bytes, 0U);
  EXPECT_TRUE(disk_->list("metrics")->empty());
}

TEST_F(SeriesDeletionTest, a_range_cuts_through_chunks_and_leaves_the_series_active) {
  fill(300);
  const SeriesDeletion deletion = erase({"gone", "wide"}, {start_ + 100 * 60'000, start_ + 250 * 60'000}).value();
  EXPECT_EQ(deletion.samples, 302U);
  EXPECT_TRUE(deletion.ended.empty());
  EXPECT_EQ(store_->statistics().active_series, 3U);
  reopen();
  const std::vector<Sample> left = select().at(gone_.to_string());
  ASSERT_EQ(left.size(), 149U);
  EXPECT_EQ(left[99].value, 99 * 1.1);
  EXPECT_EQ(left[100].value, 251 * 1.1);
  EXPECT_EQ(histograms("wide").size(), 149U);
  EXPECT_EQ(histograms("wide").at(start_ + 251 * 60'000).count, 252);
  EXPECT_EQ(count(keep_), 300U);
}

TEST_F(SeriesDeletionTest, frees_places_under_the_limit_and_the_times_of_the_deleted_samples) {
  settings_.max_series = 3;
  reopen();
  fill(3);
  const Labels next{{"__name__", "next"}};
  const LabelledSample waiting{&next, {sample_time_now(), 1}};
  EXPECT_EQ(store_->append("a", {&waiting, 1}).value(), 0U);
  EXPECT_EQ(erase({"gone", "wide"})->ended.size(), 2U);
  EXPECT_EQ(store_->append("a", {&waiting, 1}).value(), 1U);
  const LabelledSample corrected{&gone_, {start_, 42}};
  EXPECT_EQ(store_->append("a", {&corrected, 1}).value(), 1U);
  EXPECT_EQ(newest("gone").at("{}"), 42);
}

TEST_F(SeriesDeletionTest, a_power_failure_at_any_step_loses_nothing_else_and_a_repetition_completes_it) {
  for (int changes = 0;; ++changes) {
    store_.reset();
    disk_ = std::make_unique<disk::MemoryDisk>();
    reopen();
    fill(130);
    ASSERT_TRUE(store_->close());
    disk_->crash_after(changes);
    const bool is_acknowledged = erase({"gone"}).has_value();
    store_.reset();
    disk_->restart(static_cast<std::uint32_t>(changes));
    reopen();
    ASSERT_TRUE(is_acknowledged || erase({"gone"}).has_value());
    EXPECT_EQ(count(gone_), 0U) << changes;
    EXPECT_EQ(count(keep_), 130U) << changes;
    EXPECT_EQ(histograms("wide").size(), 130U) << changes;
    if (is_acknowledged) break;
  }
}

TEST_F(SeriesDeletionTest, a_file_that_cannot_be_removed_fails_it_and_a_repetition_completes_it) {
  fill(130);
  disk_->fail_removals(100);
  EXPECT_TRUE(erase({"gone"}).error().message().contains("repeat the request"));
  EXPECT_EQ(count(keep_), 130U);
  disk_->fail_removals(0);
  ASSERT_TRUE(erase({"gone"}));
  reopen();
  EXPECT_EQ(count(gone_), 0U);
  EXPECT_EQ(count(keep_), 130U);
}

TEST_F(SeriesDeletionTest, a_deletion_that_matches_nothing_changes_no_file) {
  fill(130);
  const std::vector<std::string> files = disk_->list("metrics").value();
  EXPECT_EQ(erase({"other"})->samples, 0U);
  EXPECT_EQ(erase({"gone"}, {0, start_ - 1})->samples, 0U);
  EXPECT_EQ(disk_->list("metrics").value(), files);
}

}  // namespace
}  // namespace skerry::platform::collector
