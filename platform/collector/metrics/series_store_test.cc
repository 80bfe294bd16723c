// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/series_store.h"

#include <algorithm>
#include <cmath>
#include <filesystem>
#include <thread>

#include "platform/collector/metrics/cardinality.h"
#include "platform/collector/metrics/head.h"
#include "platform/collector/testing/series_store_fixture.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

class SeriesStoreTest : public fixtures::SeriesStoreFixture {
 protected:
  static Labels series(const std::string& job, int id) {
    return {{"__name__", "requests"}, {"job", job}, {"id", std::to_string(id)}};
  }
  /// Appends one sample to each of `count` series, at the current time.
  Result<std::size_t> scrape(const std::string& job, int count, double value, int first = 0) {
    std::vector<Labels> labels;
    for (int id = first; id < first + count; ++id) labels.push_back(series(job, id));
    std::vector<LabelledSample> samples;
    for (const Labels& each : labels) samples.push_back({&each, {sample_time_now(), value}});
    return store_->append(job, samples);
  }
  std::vector<Sample> samples_of(const std::string& job, int id = 0) const {
    return select({Matcher::equal("job", job), Matcher::equal("id", std::to_string(id))})[series(job, id).to_string()];
  }
  std::vector<std::string> files(std::string_view suffix) const {
    std::vector<std::string> names = disk_->list("metrics").value();
    std::erase_if(names, [&](const std::string& name) { return !name.ends_with(suffix); });
    return names;
  }
};

TEST_F(SeriesStoreTest, a_series_spans_blocks_the_head_and_restarts) {
  const Timestamp start = sample_time_now();
  for (int minute = 0; minute < 600; ++minute, pass(1min)) {
    ASSERT_EQ(scrape("order", 3, std::floor(minute / 2.0)), 3U);
    if (minute % 170 == 0) reopen();
  }
  EXPECT_EQ(files(".block").size(), 4U);
  EXPECT_EQ(files(".wal").size(), 1U);
  const std::vector<Sample> samples = samples_of("order", 2);
  ASSERT_EQ(samples.size(), 600U);
  for (int minute = 0; minute < 600; ++minute) {
    ASSERT_EQ(samples[minute].time, start + minute * 60'000);
    ASSERT_EQ(samples[minute].value, minute / 2);
  }
  EXPECT_EQ(select({}, {start + 60'000, start + 130 * 60'000}).begin()->second.size(), 130U);
  int visited = 0;
  store_->select_labels({}, {0, INT64_MAX}, [&](const Labels&) { ++visited; });
  EXPECT_EQ(visited, 3);
}

TEST_F(SeriesStoreTest, a_sender_that_is_quiet_keeps_no_file_open_and_loses_nothing) {
  const auto open_files = [] { return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/fd")); };
  const disk::TemporaryDirectory directory;
  disk::PosixDisk real;
  store_ = SeriesStore::open(real, directory.path(), settings_).value();
  const auto before = open_files();
  for (int visit = 0; visit < 2; ++visit, pass(1min)) {
    EXPECT_EQ(scrape("visitor", 1, visit), 1U);
    store_->maintain();
    EXPECT_EQ(open_files(), before + 1);
    store_->maintain();
    EXPECT_EQ(open_files(), before);
  }
  store_.reset();
  store_ = SeriesStore::open(real, directory.path(), settings_).value();
  EXPECT_EQ(samples_of("visitor").size(), 2U);
  store_.reset();
}

TEST_F(SeriesStoreTest, the_index_agrees_with_the_matchers) {
  std::vector<Labels> all;
  for (int i = 0; i < 60; ++i) {
    all.push_back({{"__name__", i % 2 == 0 ? "a" : "b"}, {"id", std::to_string(i)}, {"zone", std::string(i % 3, 'z')}});
    const LabelledSample sample{&all.back(), {sample_time_now(), 1}};
    ASSERT_EQ(store_->append("order", {&sample, 1}), 1U);
    if (i == 30) pass(3h);
  }
  std::vector<Matcher> matchers;
  for (const auto type :
       {Matcher::Type::kEqual, Matcher::Type::kNotEqual, Matcher::Type::kRegex, Matcher::Type::kNotRegex}) {
    for (const Label& label : {Label{"__name__", "a"}, {"id", "1.*|7"}, {"zone", ""}, {"zone", "z"}, {"none", ".+"}}) {
      matchers.push_back(Matcher::make(type, label.name, label.value).value());
    }
  }
  for (const Matcher& first : matchers) {
    for (const Matcher& second : matchers) {
      const std::vector<Matcher> both{first, second};
      const auto found = select(both);
      for (const Labels& labels : all) ASSERT_EQ(found.contains(labels.to_string()), matches_all(both, labels));
    }
  }
}

TEST_F(SeriesStoreTest, counts_late_skewed_and_duplicate_samples_by_reason) {
  const Labels good = series("order", 0);
  const Labels nameless{{"job", "order"}};
  const Labels broken{{"__name__", "a"}, {"path", "\xff"}};
  const Timestamp now = sample_time_now();
  const std::vector<LabelledSample> samples{
      {&good, {now, 1}},     {&good, {now, 1}},       {&good, {now, 2}},
      {&good, {now - 1, 1}}, {&good, {INT64_MIN, 1}}, {&good, {now + 3'600'000, 1}},
      {&nameless, {now, 1}}, {&broken, {now, 1}},     {&good, {now + 1, 3}}};
  const WriteReport report = store_->write("order", {.samples = samples}).value();
  EXPECT_EQ(report.stored, 2U);
  EXPECT_EQ(report.dropped, (DropCounts{1, 1, 1, 1, 1, 2}));
  EXPECT_EQ(report.rejected, (std::vector<std::uint32_t>{2, 3, 4, 5, 6, 7}));
  EXPECT_TRUE(report.message.contains("another value at this time")) << report.message;
  EXPECT_EQ(store_->take_problems().drops.at("order"), (DropCounts{0, 1, 1, 1, 1, 2}));
  EXPECT_TRUE(store_->take_problems().drops.empty());
  reopen();
  EXPECT_EQ(scrape("order", 1, 5), 0U);
  EXPECT_EQ(samples_of("order").back().value, 3);
}

TEST_F(SeriesStoreTest, a_cardinality_explosion_costs_only_the_new_series_of_that_service) {
  settings_.max_series = 100;
  settings_.max_total_series = 400;
  settings_.services["large"].max_series = 1000;
  reopen();
  for (int round = 0; round < 30; ++round, pass(5min)) {
    EXPECT_TRUE(round == 0 || scrape("noisy", 200, 1, 1000 * round));
    ASSERT_EQ(scrape("noisy", 5, round), 5U);
    ASSERT_EQ(scrape("quiet", 50, round), 50U);
    ASSERT_LE(store_->statistics().active_series, 150U);
  }
  EXPECT_GT(dropped(SampleDrop::kSeriesLimit), 5000U);
  EXPECT_EQ(scrape("large", 1000, 1), 250U);
  EXPECT_TRUE(cardinality_json(*store_, 1).contains(R"("seriesCountByService":[{"name":"large","value":250}])"));
}

TEST_F(SeriesStoreTest, services_beyond_the_limit_share_a_place_and_take_none_that_is_kept) {
  settings_.max_services = 4;
  settings_.max_series = 3;
  settings_.services["named"];
  reopen();
  for (int i = 0; i < 8; ++i) EXPECT_EQ(scrape("s" + std::to_string(i), 1, 1), i < 7 ? 1U : 0U);
  EXPECT_EQ(dropped(SampleDrop::kServiceLimit), 1U);
  EXPECT_EQ(files(".wal").size(), 5U);
  const Labels scraped = series("target", 0);
  const LabelledSample sample{&scraped, {sample_time_now(), 1}};
  EXPECT_EQ(store_->write("target", {.samples = {&sample, 1}, .origin = WriteOrigin::kScrape})->stored, 1U);
  for (const char* name : {"named", "rules", "collector", "anomalies"}) EXPECT_EQ(scrape(name, 3, 1), 3U) << name;
  pass(3h);
  store_->maintain();
  EXPECT_EQ(scrape("late", 3, 1), 3U);
  EXPECT_EQ(scrape("later", 3, 1), 3U);
}

TEST_F(SeriesStoreTest, a_service_has_its_share_when_others_have_used_up_the_total) {
  settings_.max_total_series = 100;
  settings_.max_services = 10;
  reopen();
  EXPECT_EQ(scrape("noisy", 200, 1), 100U);
  EXPECT_EQ(scrape("quiet", 20, 1), 10U);
}

TEST_F(SeriesStoreTest, series_that_have_ended_free_their_places) {
  settings_.max_series = 100;
  reopen();
  ASSERT_EQ(scrape("order", 101, 1), 100U);
  pass(1s);
  ASSERT_EQ(scrape("order", 100, stale_marker()), 100U);
  EXPECT_EQ(scrape("order", 101, 1, 1000), 100U) << "after stale markers";
  pass(1s);
  EXPECT_EQ(scrape("order", 100, 1), 0U) << "a series that returns needs a place again";
  reopen();
  EXPECT_EQ(scrape("order", 101, 1, 2000), 100U) << "after a restart";
  for (int minute = 0; minute < 21; ++minute) {
    pass(1min);
    ASSERT_EQ(scrape("order", 40, 1, 2000), 40U);
    store_->maintain();
  }
  EXPECT_EQ(scrape("order", 101, 1, 3000), 60U) << "after a silence";
}

TEST_F(SeriesStoreTest, series_that_have_ended_do_not_fill_the_memory) {
  settings_.max_series = 500;
  reopen();
  for (int start = 0; start < 16; ++start, pass(1s)) {
    ASSERT_EQ(scrape("order", 500, 1, 500 * start), 500U) << start;
    pass(1s);
    ASSERT_EQ(scrape("order", 500, stale_marker(), 500 * start), 500U) << start;
  }
  store_->for_each_head([](const std::string&, const tsdb::Head& head) { EXPECT_LT(head.index().size(), 4000U); });
}

TEST_F(SeriesStoreTest, a_clock_that_was_ahead_costs_neither_old_nor_new_samples) {
  for (const std::chrono::milliseconds jump : std::vector<std::chrono::milliseconds>{5min, 72h, 9000h}) {
    for (const bool restarts : {false, true}) {
      if (restarts && jump < 10min) continue;
      const std::string job = std::to_string(jump.count()) + (restarts ? "r" : "");
      ASSERT_EQ(scrape(job, 1, 1), 1U);
      clock_.system += jump;
      if (restarts) reopen();
      for (int round = 0; round < 2; ++round, pass(15s)) {
        store_->maintain();
        ASSERT_EQ(scrape(job, 1, 2), 1U);
      }
      clock_.system -= jump;
      if (restarts) reopen();
      ASSERT_EQ(scrape(job, 1, 3), 1U) << job;
      store_->maintain();
      EXPECT_TRUE(std::ranges::equal(samples_of(job), std::vector{1.0, 3.0, 2.0, 2.0}, {}, &Sample::value)) << job;
      store_.reset();
      disk_ = std::make_unique<disk::MemoryDisk>();
      reopen();
    }
  }
}

TEST_F(SeriesStoreTest, stops_growing_while_the_disk_is_low_on_space) {
  settings_.quota = ByteSize{64 * 1024};
  // The floor looks at the file system of the directory, so it must exist outside the in-memory disk too.
  store_ = SeriesStore::open(*disk_, "/tmp", settings_, {.min_free_bytes = UINT64_MAX}).value();
  for (int round = 0; round < 120; ++round, pass(1min)) {
    for (int job = 0; job < 6; ++job) ASSERT_EQ(scrape(std::to_string(job), 50, std::sin(round)), 50U);
    store_->maintain();
    ASSERT_LE(disk_->used_bytes(), 128U * 1024);
  }
  EXPECT_GT(store_->statistics().evicted_samples, 0U);
  EXPECT_EQ(samples_of("0").back().value, std::sin(119));
  EXPECT_TRUE(store_->take_problems().errors.begin()->contains("telemetry.min_free_space"));
}

TEST_F(SeriesStoreTest, a_selection_stays_within_the_budget_of_its_query_and_returns_it) {
  ASSERT_EQ(scrape("wide", 1000, 1), 1000U);
  for (int i = 0; i < 3000; ++i, pass(1s)) ASSERT_EQ(scrape("long", 1, 1), 1U);
  for (const char* job : {"wide", "long"}) {
    const Matcher matcher = Matcher::equal("job", job);
    for (const std::size_t bytes : {100'000, 1'000'000}) {
      MemoryBudget budget(bytes);
      const Result<> selected = store_->select_within(budget, {&matcher, 1}, {0, INT64_MAX},
                                                      [](const Labels&, auto, auto) { return Result<>(); });
      EXPECT_EQ(selected.has_value(), bytes > 100'000) << job;
      EXPECT_EQ(budget.left(), bytes);
    }
  }
}

TEST_F(SeriesStoreTest, a_service_over_a_disk_quota_loses_only_its_own_oldest_samples) {
  for (const bool total : {false, true}) {
    settings_ = {};
    (total ? settings_.total_quota : settings_.services["noisy"].quota.emplace()) = ByteSize{64 * 1024};
    store_.reset();
    disk_ = std::make_unique<disk::MemoryDisk>();
    reopen();
    for (int round = 0; round < 400; ++round, pass(1min)) {
      ASSERT_EQ(scrape("noisy", 50, std::sin(round)), 50U);
      ASSERT_EQ(scrape("quiet", 1, round), 1U);
      store_->maintain();
    }
    EXPECT_LT(disk_->used_bytes(), 72U * 1024);
    EXPECT_EQ(store_->statistics().bytes, disk_->used_bytes());
    EXPECT_EQ(samples_of("quiet").size(), 400U);
    EXPECT_EQ(samples_of("noisy").back().value, std::sin(399));
    EXPECT_EQ(store_->statistics().evicted_samples, 50 * (400 - samples_of("noisy").size()));
  }
}

TEST_F(SeriesStoreTest, the_logs_of_large_services_do_not_evict_the_blocks_of_a_small_one) {
  settings_.total_quota = ByteSize{64 * 1024};
  reopen();
  ASSERT_EQ(scrape("quiet", 1, 1), 1U);
  pass(2h);
  for (int round = 0; round < 30; ++round, pass(1s)) {
    for (int job = 0; job < 8; ++job) ASSERT_EQ(scrape("noisy" + std::to_string(job), 50, std::sin(round)), 50U);
    store_->maintain();
    ASSERT_EQ(samples_of("quiet").size(), 1U);
    ASSERT_LE(disk_->used_bytes(), settings_.total_quota.value);
  }
}

TEST_F(SeriesStoreTest, old_data_leaves_memory_and_then_the_disk) {
  ASSERT_EQ(scrape("order", 10, 1), 10U);
  pass(2h);
  store_->maintain();
  EXPECT_EQ(store_->statistics().active_series, 0U);
  EXPECT_EQ(select().size(), 10U);
  EXPECT_GT(store_->statistics().cached_index_bytes, 0U);
  pass(5min);
  store_->maintain();
  EXPECT_EQ(store_->statistics().cached_index_bytes, 0U);
  pass(settings_.retention);
  store_->maintain();
  EXPECT_TRUE(select().empty());
  EXPECT_EQ(disk_->used_bytes(), 0U);
}

TEST_F(SeriesStoreTest, blocks_with_the_same_series_share_their_labels_in_memory) {
  const auto cached_after_a_block = [&](int first_id, double value) {
    EXPECT_EQ(scrape("order", 100, value, first_id), 100U);
    pass(2h);
    store_->maintain();
    EXPECT_FALSE(select().empty());
    return store_->statistics().cached_index_bytes;
  };
  const std::uint64_t one = cached_after_a_block(0, 1);
  const std::uint64_t same = cached_after_a_block(0, 2);
  const std::uint64_t other = cached_after_a_block(100, 3);
  EXPECT_LT(same - one, one / 10);
  EXPECT_GT(other - same, one * 9 / 10);
  ASSERT_EQ(samples_of("order", 7).size(), 2U);
  EXPECT_EQ(samples_of("order", 7)[1].value, 2);
  EXPECT_EQ(samples_of("order", 107).at(0).value, 3);
  pass(5min);
  store_->maintain();
  EXPECT_EQ(store_->statistics().cached_index_bytes, 0U);
}

TEST_F(SeriesStoreTest, a_retention_of_minutes_takes_effect) {
  settings_.retention = 10min;
  reopen();
  ASSERT_EQ(scrape("visitor", 1, 1), 1U);
  for (int minute = 0; minute < 60; ++minute, pass(1min)) {
    ASSERT_EQ(scrape("order", 1, minute), 1U);
    store_->maintain();
    EXPECT_GE(std::ssize(samples_of("order")), std::min(minute + 1, 10));
    EXPECT_LE(samples_of("order").size(), 16U);
  }
  EXPECT_TRUE(samples_of("visitor").empty());
  EXPECT_EQ(store_->statistics().active_series, 1U);
}

TEST_F(SeriesStoreTest, a_full_disk_rejects_writes_until_there_is_space) {
  ASSERT_EQ(scrape("order", 5, 1), 5U);
  disk_->set_capacity(disk_->used_bytes() + 10);
  for (const auto wait : {1min, 180min}) {
    pass(wait);
    EXPECT_EQ(scrape("order", 6, 2).error().code(), Code::kUnavailable);
    store_->maintain();
  }
  EXPECT_EQ(dropped(SampleDrop::kDisk), 12U);
  EXPECT_FALSE(store_->take_problems().errors.empty());
  EXPECT_EQ(samples_of("order").size(), 1U);
  disk_->set_capacity(1 << 20);
  EXPECT_EQ(scrape("order", 6, 2), 6U);
  reopen();
  ASSERT_EQ(samples_of("order").size(), 2U);
  EXPECT_EQ(samples_of("order")[1].value, 2);
  EXPECT_EQ(samples_of("order", 5).size(), 1U);
}

TEST_F(SeriesStoreTest, old_blocks_make_room_for_the_samples_that_wait_in_memory) {
  store_ = SeriesStore::open(*disk_, "metrics", settings_, {.evict_when_full = true}, [](auto&) { return 0U; }).value();
  for (int block = 0; block < 3; ++block, pass(3h)) ASSERT_EQ(scrape("large", 500, block), 500U);
  store_->maintain();
  disk_->set_capacity(disk_->used_bytes());
  const Labels labels = series("target", 0);
  const LabelledSample sample{&labels, {sample_time_now(), 1}};
  ASSERT_TRUE(store_->write("target", {.samples = {&sample, 1}, .origin = WriteOrigin::kScrape})->unsaved);
  store_->maintain();
  EXPECT_EQ(store_->statistics().evicted_samples, 500U);
  reopen();
  EXPECT_EQ(samples_of("target").size(), 1U);
}

TEST_F(SeriesStoreTest, a_crash_at_any_point_keeps_what_was_promised) {
  for (int run = 0; run < 140; ++run) {
    const bool power_failure = run % 2 == 0;
    store_.reset();
    disk_ = std::make_unique<disk::MemoryDisk>();
    reopen();
    disk_->crash_after(run / 2);
    std::size_t acknowledged = 0;
    std::size_t synced = 0;
    const Timestamp start = sample_time_now();
    for (; scrape("order", 80, static_cast<double>(acknowledged) / 3); pass(25min)) {
      if (++acknowledged % 3 != 0) continue;
      store_->maintain();
      if (!disk_->crashed()) synced = acknowledged;
    }
    power_failure ? disk_->restart(static_cast<std::uint32_t>(run)) : disk_->restart_process();
    reopen();
    const std::vector<Sample> samples = samples_of("order", 79);
    ASSERT_GE(samples.size(), power_failure ? synced : acknowledged) << run;
    for (std::size_t i = 0; i < samples.size(); ++i) {
      const auto number = static_cast<std::size_t>(std::chrono::milliseconds(samples[i].time - start) / 25min);
      ASSERT_EQ(samples[i].value, static_cast<double>(number) / 3) << run;
      // A sample that was not synced may survive its predecessor.
      ASSERT_TRUE(number == i || (power_failure && i >= synced && number > i)) << run;
    }
    pass(1min);
    ASSERT_EQ(scrape("order", 80, -1), 80U);
    reopen();
    ASSERT_EQ(samples_of("order", 79).size(), samples.size() + 1) << run;
  }
}

TEST_F(SeriesStoreTest, a_damaged_block_is_reported_and_never_gives_wrong_values) {
  ASSERT_EQ(scrape("order", 1, 7), 1U);
  pass(3h);
  ASSERT_EQ(scrape("order", 1, 8), 1U);
  const std::string path = "metrics/" + files(".block").at(0);
  for (std::uint64_t offset = 0, size = disk_->size(path).value(); offset < size; ++offset) {
    disk_->corrupt(path, offset, 0x10);
    reopen();
    const std::vector<Sample> samples = samples_of("order");
    ASSERT_EQ(samples.back().value, 8);
    ASSERT_EQ(samples.front().value, store_->statistics().damaged_files == 1 ? 8 : 7) << offset;
    (void)disk_->rename(path + ".damaged", path);
    disk_->corrupt(path, offset, 0x10);
  }
}

TEST_F(SeriesStoreTest, a_large_log_makes_room_for_its_own_block_while_samples_wait_in_memory) {
  store_ = SeriesStore::open(*disk_, "metrics", settings_, {.evict_when_full = true}, [](const std::string&) {
             return 0U;
           }).value();
  ASSERT_EQ(scrape("small", 1, 7), 1U);
  pass(3h);
  store_->maintain();
  std::size_t rounds = 0;
  for (; disk_->used_bytes() < 400'000; ++rounds, pass(1s)) ASSERT_EQ(scrape("big", 500, 1.5), 500U);
  disk_->set_capacity(disk_->used_bytes());
  const Labels up{{"__name__", "up"}};
  const LabelledSample sample{&up, {sample_time_now(), 1}};
  ASSERT_TRUE(store_->write("big", {.samples = {&sample, 1}, .origin = WriteOrigin::kScrape}).value().unsaved);
  store_->maintain();
  reopen();
  EXPECT_EQ(samples_of("small").size(), 1U);
  EXPECT_EQ(samples_of("big").size(), rounds);
  EXPECT_EQ(newest("up").size(), 1U);
}

TEST_F(SeriesStoreTest, damage_inside_a_log_is_not_taken_for_an_incomplete_write) {
  ASSERT_EQ(scrape("order", 10, 7), 10U);
  const std::string path = "metrics/" + files(".wal").at(0);
  const std::uint64_t end_of_first = disk_->size(path).value();
  pass(1min);
  ASSERT_EQ(scrape("order", 10, 8), 10U);
  disk_->corrupt(path, end_of_first - 1, 0x10);
  reopen();
  EXPECT_EQ(store_->statistics().damaged_files, 1U);
  pass(1min);
  ASSERT_EQ(scrape("order", 10, 9), 10U);
  reopen();
  EXPECT_EQ(samples_of("order").size(), 1U);
}

TEST_F(SeriesStoreTest, samples_behind_damage_in_a_log_are_kept_and_never_wrong) {
  ASSERT_EQ(scrape("order", 1, 1), 1U);
  const std::string path = "metrics/" + files(".wal").at(0);
  const std::uint64_t second = disk_->size(path).value();
  int series = 1;
  for (const double value : {2, 2, 3, 3}) {
    pass(1min);
    ASSERT_TRUE(scrape("order", ++series, value));
  }
  disk_->corrupt(path, second + 1, 0x10);
  reopen();
  EXPECT_EQ(store_->statistics().damaged_files, 1U);
  EXPECT_EQ(select().size(), 1U);
  pass(1min);
  ASSERT_EQ(scrape("order", 2, 4), 2U);
  reopen();
  std::vector<double> values;
  for (const Sample& sample : samples_of("order")) values.push_back(sample.value);
  EXPECT_EQ(values, (std::vector<double>{1, 3, 3, 4}));
  EXPECT_EQ(samples_of("order", 1).size(), 1U);
}

TEST_F(SeriesStoreTest, a_log_with_a_damaged_header_is_set_aside) {
  ASSERT_EQ(scrape("order", 10, 7), 10U);
  disk_->corrupt("metrics/" + files(".wal").at(0), 10, 0x10);
  reopen();
  EXPECT_EQ(files(".wal.damaged").size(), 1U);
  EXPECT_EQ(store_->statistics().damaged_files, 1U);
  EXPECT_EQ(scrape("order", 10, 8), 10U);
}

TEST_F(SeriesStoreTest, a_failed_sync_is_repeated) {
  ASSERT_EQ(scrape("order", 1, 7), 1U);
  disk_->fail_syncs(1);
  EXPECT_FALSE(store_->close());
  disk_->fail_syncs(1);
  EXPECT_FALSE(store_->close());
}

TEST_F(SeriesStoreTest, keeps_exemplars_once_and_metadata) {
  const Labels labels = series("order", 0);
  const MetricMetadata metadata{"requests", "counter", "Requests", ""};
  for (int round = 0; round < 6; ++round, pass(1h)) {
    const LabelledSample sample{&labels, {sample_time_now(), 1}};
    const LabelledExemplar exemplar{&labels, {{{"trace_id", std::to_string(round / 2)}}, {0, 0.5}}};
    ASSERT_TRUE(store_->write("order", {{&sample, 1}, {&exemplar, 1}, {&metadata, 1}}));
    if (round % 2 == 1 && round < 5) reopen();
  }
  EXPECT_EQ(store_->metadata().at(0).help, "Requests");
  const std::vector<SeriesExemplars> found = store_->exemplars({}, {0, INT64_MAX});
  ASSERT_EQ(found.size(), 1U);
  ASSERT_EQ(found[0].exemplars.size(), 3U);
  EXPECT_EQ(found[0].exemplars[0].labels.get("trace_id"), "0");
  EXPECT_EQ(found[0].exemplars[2].sample.value, 0.5);
  const Matcher other = Matcher::equal("job", "cart");
  EXPECT_TRUE(store_->exemplars({&other, 1}, {0, INT64_MAX}).empty());
}

TEST_F(SeriesStoreTest, counts_the_exemplars_that_it_does_not_keep) {
  const Labels labels = series("order", 0);
  const LabelledSample sample{&labels, {sample_time_now(), 1}};
  std::vector<LabelledExemplar> exemplars;
  for (int i = 0; i < 1000; ++i)
    exemplars.push_back({&labels, {{{"pad", std::string(400, 'p')}}, {sample_time_now() - i, 1}}});
  ASSERT_TRUE(store_->write("order", {{&sample, 1}, exemplars}));
  const std::size_t kept = store_->exemplars({}, {0, INT64_MAX}).at(0).exemplars.size();
  EXPECT_LT(kept, exemplars.size());
  EXPECT_EQ(store_->statistics().evicted_exemplars, exemplars.size() - kept);
}

TEST_F(SeriesStoreTest, a_query_misses_nothing_while_heads_become_blocks) {
  std::atomic<int> written = 0;
  std::jthread writer([this, &written, clock = clock_]() mutable {
    skerry::internal::set_thread_clock(&clock);
    for (; written < 300; ++written, clock.system += 30min) EXPECT_EQ(scrape("order", 1, written), 1U);
  });
  for (int before = 0; before < 300;) {
    before = written;
    ASSERT_GE(std::ssize(samples_of("order")), before);
  }
}

}  // namespace
}  // namespace skerry::platform::collector
