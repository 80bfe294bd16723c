// SPDX-License-Identifier: Apache-2.0
//
// The trace store over many segments: sealing, retention, and a disk that runs out of space.
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/resource.h>

#include <algorithm>
#include <fstream>
#include <limits>

#include "platform/collector/testing/spans.h"
#include "platform/collector/traces/store/call_counter.h"
#include "platform/collector/traces/store/sealed_segments.h"
#include "platform/collector/traces/store/trace_store.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/disk/posix_disk.h"

namespace skerry::platform::collector {
namespace {

using namespace std::chrono_literals;

class TraceRetentionTest : public ::testing::Test {
 protected:
  using Ids = std::vector<telemetry::TraceId>;

  void open() {
    store_.reset();
    store_ = TraceStore::open(directory_.path(), options_).value();
  }
  void append(std::string_view service, const std::vector<fixtures::SpanSpec>& specs, std::string_view version = "") {
    ASSERT_TRUE(store_->append(fixtures::make_request(service, specs, version)).has_value());
  }
  // Spans of about 4 KiB, one trace each. A segment holds about 30 of them.
  void fill(std::string_view service, std::uint64_t first, std::uint64_t count, std::string_view version = "") {
    for (std::uint64_t i = first; i < first + count; ++i) {
      append(service, {{.trace = i, .span = i, .start = i, .attributes = {{"pad", std::string(4000, 'p')}}}}, version);
    }
  }
  bool has(std::uint64_t trace) const { return store_->find(fixtures::trace_id(trace)).has_value(); }
  Ids found(const TraceQuery& query) const {
    Ids ids;
    for (const StoredTrace& trace : store_->search(query)) ids.push_back(trace.id);
    return ids;
  }
  static Ids ids(std::initializer_list<std::uint64_t> numbers) {
    Ids made;
    for (const std::uint64_t number : numbers) made.push_back(fixtures::trace_id(number));
    return made;
  }
  std::vector<std::filesystem::path> files(std::string_view extension) const {
    std::vector<std::filesystem::path> paths;
    for (const auto& entry : std::filesystem::directory_iterator(directory_.path())) {
      if (entry.path().extension() == extension) paths.push_back(entry.path());
    }
    std::ranges::sort(paths);
    return paths;
  }
  static std::ptrdiff_t open_files() {
    return std::ranges::distance(std::filesystem::directory_iterator("/proc/self/fd"));
  }

  disk::TemporaryDirectory directory_;
  TraceStoreOptions options_{.service_quota_bytes = 1024 * 1024, .min_free_bytes = 0};
  std::unique_ptr<TraceStore> store_;
};

TEST_F(TraceRetentionTest, finds_a_trace_whose_spans_are_in_sealed_and_active_segments) {
  open();
  append("order", {{.trace = 500, .span = 1, .name = "first"}});
  fill("order", 1, 100);
  append("order", {{.trace = 500, .span = 2, .parent = 1}});
  ASSERT_GE(files(".summary").size(), 3U);
  for (int run = 0; run < 2; ++run) {
    EXPECT_EQ(store_->find(fixtures::trace_id(500))->spans.size(), 2U);
    for (std::uint64_t i = 1; i <= 100; ++i) EXPECT_TRUE(has(i)) << i;
    EXPECT_FALSE(has(101));
    EXPECT_EQ(store_->operations("order"), (std::vector<Operation>{{"first", "server"}, {"operation", "server"}}));
    EXPECT_EQ(store_->statistics().stored_spans, 102U);
    open();
  }
}

TEST_F(TraceRetentionTest, search_orders_by_start_time_across_segments) {
  open();
  append("order", {{.trace = 900, .span = 1, .start = 5000}});
  append("order", {{.trace = 901, .span = 2, .name = "slow", .start = 1, .duration = 900}});
  append("order", {{.trace = 902, .span = 3, .start = 2, .failed = true}});
  append("order", {{.trace = 903, .span = 4, .start = 3, .attributes = {{"error", "true"}}}});
  fill("order", 10, 100);
  append("order", {{.trace = 900, .span = 5, .start = 4000}});
  EXPECT_EQ(found({.service = "order", .limit = 3}), ids({900, 109, 108}));
  EXPECT_EQ(found({.service = "order", .start_from = 39'000'000, .start_to = 41'000'000}), ids({41, 40, 39}));
  EXPECT_EQ(found({.service = "order", .operation = "slow"}), ids({901}));
  EXPECT_EQ(found({.service = "order", .min_duration = 900'000'000}), ids({901}));
  EXPECT_EQ(found({.service = "order", .tags = {{"error", "true"}}}), ids({903, 902}));
  EXPECT_EQ(found({.service = "order", .limit = 1000}).size(), 104U);
}

TEST_F(TraceRetentionTest, lists_and_searches_versions) {
  open();
  fill("order", 1, 50, "2.0");
  fill("order", 51, 50, "10.0");
  open();
  EXPECT_EQ(store_->releases("order"),
            (std::vector<Release>{{"2.0", 1'000'000, 50'000'000}, {"10.0", 51'000'000, 100'000'000}}));
  EXPECT_EQ(found({.service = "order", .limit = 2, .version = "2.0"}), ids({50, 49}));
  fill("order", 101, 300, "10.0");
  EXPECT_EQ(store_->releases("order").size(), 1U) << "the spans of 2.0 have been evicted";
}

TEST_F(TraceRetentionTest, a_search_can_ignore_spans_that_were_exported_only_for_their_failure) {
  open();
  append("order", {{.trace = 1, .failed = true}, {.trace = 2, .failed = true, .sampled = false}}, "1.0");
  EXPECT_EQ(found({.service = "order"}), ids({2, 1}));
  EXPECT_EQ(found({.service = "order", .sampled_only = true}), ids({1}));
}

TEST_F(TraceRetentionTest, startup_and_lookups_do_not_read_unrelated_sealed_segments) {
  open();
  fill("order", 1, 200);
  store_.reset();
  const std::ptrdiff_t before = open_files();
  open();
  EXPECT_EQ(open_files() - before, 2) << "the lock and the active segment";
  EXPECT_TRUE(has(100));
  EXPECT_TRUE(found({.service = "order", .operation = "unknown"}).empty());
  EXPECT_EQ(open_files() - before, 3);
  EXPECT_TRUE(has(200));
  store_->expire(system_now());
  EXPECT_EQ(open_files() - before, 2);
}

TEST_F(TraceRetentionTest, senders_that_come_and_go_leave_no_files_open) {
  open();
  const std::ptrdiff_t before = open_files();
  for (std::uint64_t i = 1; i <= 20; ++i) append("job-" + std::to_string(i), {{.trace = i, .span = i}});
  store_->expire(system_now() + 2min);
  EXPECT_EQ(open_files(), before);
  EXPECT_TRUE(has(20));
}

TEST_F(TraceRetentionTest, keeps_a_bounded_number_of_segments_open) {
  open();
  for (std::uint64_t i = 1; i <= 3 * kMaxOpenSealedSegments; ++i) {
    append("order", {{.trace = i, .span = i}});
    store_->expire(system_now() + 2h);
  }
  const std::ptrdiff_t before = open_files();
  EXPECT_EQ(found({.service = "order", .limit = 1000}).size(), 3 * kMaxOpenSealedSegments);
  EXPECT_EQ(open_files() - before, static_cast<std::ptrdiff_t>(kMaxOpenSealedSegments));
}

TEST_F(TraceRetentionTest, rebuilds_missing_damaged_and_outdated_summaries) {
  open();
  fill("order", 1, 200);
  store_.reset();
  const std::vector<std::filesystem::path> summaries = files(".summary");
  ASSERT_GE(summaries.size(), 5U);
  std::filesystem::remove(summaries[0]);
  std::filesystem::resize_file(summaries[1], 30);
  std::fstream(summaries[2], std::ios::binary | std::ios::in | std::ios::out)
      .seekp(kSummaryHeaderBytes)
      .write("junk", 4);
  const std::filesystem::path torn = files(".spans")[3];
  std::filesystem::resize_file(torn, std::filesystem::file_size(torn) - 5);
  std::ofstream(directory_.path() / "0000000000009999.summary") << "its segment is gone";
  open();
  EXPECT_EQ(files(".summary"), summaries);
  EXPECT_EQ(store_->statistics().stored_spans, 199U);
  int kept = 0;
  for (std::uint64_t i = 1; i <= 200; ++i) kept += has(i) ? 1 : 0;
  EXPECT_EQ(kept, 199);
}

TEST_F(TraceRetentionTest, counts_the_damage_that_a_query_finds_in_a_sealed_segment) {
  open();
  fill("order", 1, 100);
  open();
  std::fstream(files(".spans")[0], std::ios::binary | std::ios::in | std::ios::out).seekp(10000).write("junk", 4);
  EXPECT_TRUE(has(1));
  EXPECT_GT(store_->statistics().torn_bytes, 0U);
}

TEST_F(TraceRetentionTest, deletes_spans_after_the_retention_of_their_service) {
  options_.retention = 48h;
  options_.services["audit"].retention = 240h;
  open();
  fill("order", 1, 50);
  fill("audit", 100, 1);
  store_->expire(system_now() + 47h);
  EXPECT_TRUE(has(1) && has(50) && has(100));
  open();
  store_->expire(system_now() + 49h);
  EXPECT_EQ(store_->services(), std::vector<std::string>{"audit"});
  EXPECT_EQ(store_->statistics().forgotten_spans, 50U);
  store_->expire(system_now() + 241h);
  EXPECT_TRUE(files(".spans").empty() && files(".summary").empty());
}

TEST_F(TraceRetentionTest, segments_of_an_earlier_release_get_a_full_retention) {
  open();
  fill("order", 1, 100);
  store_.reset();
  for (const auto& summary : files(".summary")) std::filesystem::remove(summary);
  for (const auto& path : files(".spans")) {
    std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) - 10'000h);
  }
  open();
  store_->expire(system_now() + options_.retention - 1h);
  EXPECT_EQ(store_->statistics().stored_spans, 100U);
}

TEST_F(TraceRetentionTest, a_restart_does_not_keep_an_idle_segment_open) {
  open();
  fill("order", 1, 100);
  store_.reset();
  for (const auto& path : files(".spans")) {
    std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) - 2h);
  }
  open();
  store_->expire(system_now());
  EXPECT_EQ(files(".summary").size(), files(".spans").size());
}

TEST_F(TraceRetentionTest, a_service_may_have_its_own_quota) {
  options_.services["noisy"].quota_bytes = 128 * 1024;
  open();
  fill("order", 1, 100);
  fill("noisy", 1000, 100);
  EXPECT_TRUE(has(1) && has(1099));
  EXPECT_FALSE(has(1050));
}

TEST_F(TraceRetentionTest, stops_growing_while_the_disk_is_low_on_space) {
  open();
  fill("order", 1, 200);
  fill("user", 1000, 200);
  const std::uint64_t before = store_->statistics().stored_bytes;
  options_.min_free_bytes = std::numeric_limits<std::uint64_t>::max();
  open();
  store_->expire(system_now());
  fill("payment", 2000, 200);
  const TraceStoreStatistics statistics = store_->statistics();
  EXPECT_TRUE(statistics.disk_low);
  EXPECT_LE(statistics.stored_bytes, before);
  EXPECT_GT(statistics.stored_bytes, before * 3 / 4);
  EXPECT_TRUE(has(200) && has(1199) && has(2199));
}

TEST_F(TraceRetentionTest, a_failed_write_is_reported_and_loses_nothing_that_was_stored) {
  open();
  fill("order", 1, 10);
  rlimit limit{};
  ASSERT_EQ(::getrlimit(RLIMIT_FSIZE, &limit), 0);
  const rlimit tight{store_->statistics().stored_bytes + 10, limit.rlim_max};
  const auto handler = ::signal(SIGXFSZ, SIG_IGN);
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &tight), 0);
  const Result<AppendOutcome> outcome = store_->append(fixtures::make_request("order", {{.trace = 11}}));
  ASSERT_EQ(::setrlimit(RLIMIT_FSIZE, &limit), 0);
  ::signal(SIGXFSZ, handler);
  EXPECT_FALSE(outcome.has_value());
  EXPECT_EQ(store_->statistics().failed_writes, 1U);
  fill("order", 12, 1);
  open();
  EXPECT_TRUE(has(1) && has(10) && has(12));
  EXPECT_FALSE(has(11));
}

TEST_F(TraceRetentionTest, the_dependency_graph_covers_the_same_latest_period_of_all_services) {
  open();
  for (std::uint64_t i = 1; i <= 10; ++i) {
    append("gateway", {{.trace = i, .span = 1, .start = i * 10}});
    append("order", {{.trace = i, .span = 2, .parent = 1, .start = i * 10 + 1}});
  }
  disk::PosixDisk real;
  CallCounter counter(0, ~0ULL, 8);
  for (const auto& path : files(".spans")) counter.add(*Segment::open(real, path, 1).value());
  EXPECT_TRUE(counter.is_complete(60'000'000));
  EXPECT_EQ(std::move(counter).calls(), (std::vector<ServiceCall>{{"gateway", "order", 4}}));
}

TEST_F(TraceRetentionTest, a_clock_that_was_ahead_neither_deletes_spans_nor_keeps_them_for_ever) {
  skerry::internal::SimulatedClock clock{steady_now(), system_now()};
  const auto* previous = skerry::internal::set_thread_clock(&clock);
  const Defer restore([previous] { skerry::internal::set_thread_clock(previous); });
  open();
  fill("order", 1, 50);
  clock.system += 9000h;
  store_->maintain();
  fill("order", 51, 50);
  EXPECT_TRUE(has(1));
  clock.system -= 9000h;
  store_->maintain();
  fill("order", 101, 1);
  EXPECT_EQ(store_->statistics().stored_spans, 101U);
  clock.system += options_.retention + 1h;
  clock.steady += options_.retention + 1h;
  store_->maintain();
  EXPECT_EQ(store_->statistics().stored_spans, 0U);
}

TEST_F(TraceRetentionTest, a_service_stays_idle_across_a_restart) {
  options_.max_services = 1;
  open();
  append("old", {{.trace = 1}});
  const std::filesystem::path path = files(".spans").at(0);
  std::filesystem::last_write_time(path, std::filesystem::last_write_time(path) - 2h);
  open();
  append("new", {{.trace = 2}});
  EXPECT_EQ(store_->services(), std::vector<std::string>{"new"});
}

TEST_F(TraceRetentionTest, a_named_service_always_has_a_place_and_keeps_it) {
  options_.max_services = 1;
  options_.services["order"];
  open();
  append("other", {{.trace = 1}});
  append("order", {{.trace = 2}});
  EXPECT_TRUE(has(1) && has(2));
  options_.stale_after = 0s;
  open();
  for (const char* name : {"a", "b", "c"}) append(name, {{.trace = 3}});
  EXPECT_TRUE(has(2));
}

TEST_F(TraceRetentionTest, the_traces_of_a_response_are_truncated_at_the_memory_limit) {
  options_.max_query_bytes = 1024 * 1024;
  open();
  for (std::uint64_t i = 0; i < 90; ++i) {
    append("order", {{.trace = 1 + i / 30, .span = 1 + i, .attributes = {{"pad", std::string(4000, 'p')}}}});
  }
  const std::vector<StoredTrace> traces = store_->search({.service = "order"});
  ASSERT_EQ(traces.size(), 3U);
  std::size_t spans = 0;
  for (const StoredTrace& trace : traces) {
    EXPECT_EQ(trace.truncated, trace.spans.size() < 30);
    spans += trace.spans.size();
  }
  EXPECT_LT(spans, 40U);
}

TEST_F(TraceRetentionTest, the_name_of_a_scope_counts_for_each_span_of_a_response) {
  options_.max_query_bytes = 1024 * 1024;
  open();
  std::vector<fixtures::SpanSpec> specs;
  for (std::uint64_t i = 1; i <= 100; ++i) specs.push_back({.span = i});
  auto request = fixtures::make_request("order", specs);
  request.mutable_resource_spans(0)->mutable_scope_spans(0)->mutable_scope()->set_name(std::string(20'000, 's'));
  ASSERT_TRUE(store_->append(request));
  const StoredTrace trace = store_->find(fixtures::trace_id(1)).value();
  EXPECT_TRUE(trace.truncated);
  EXPECT_LT(trace.spans.size(), 10U);
}

}  // namespace
}  // namespace skerry::platform::collector
