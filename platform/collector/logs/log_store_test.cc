// SPDX-License-Identifier: Apache-2.0
#include <sys/fsuid.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <set>
#include <thread>

#include "platform/collector/testing/log_lines.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/base/utf8.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::collector {
namespace {

using Messages = std::vector<std::string>;

class LogStoreTest : public fixtures::LogStoreFixture {
 protected:
  /// Heads of 8 KiB, so that a few hundred lines make several blocks and files.
  void use_small_quota() {
    options_.service_quota_bytes = 64 * 1024;
    reopen();
  }
  /// Appends "line N" for N in [first, first + count), ten at a time. Returns how many were accepted.
  std::size_t fill(const std::string& service, int first, int count) {
    std::size_t accepted = 0;
    for (int n = first; n < first + count;) {
      std::vector<LogLine> batch;
      for (; n < first + count && batch.size() < 10; ++n) {
        batch.push_back(line(service, n / 4, "line " + std::to_string(n), {{"id", random_id()}}));
      }
      accepted += store_->append(std::move(batch)).accepted;
    }
    return accepted;
  }
  Messages all(const LogQuery& query = {}) {
    return messages_of(store_->search(query, {.limit = 100'000, .order = LogOrder::kArrival}));
  }
  static Messages numbered(int first, int count) {
    Messages messages;
    for (int n = first; n < first + count; ++n) messages.push_back("line " + std::to_string(n));
    return messages;
  }
  std::string first_segment() {
    const std::vector<std::string> names = disk_.list("logs").value();
    return "logs/" + *std::ranges::find_if(names, [](const std::string& name) { return name.ends_with(".blocks"); });
  }
};

TEST_F(LogStoreTest, keeps_every_part_of_a_line_before_and_after_compression) {
  use_small_quota();
  LogLine sent = line("order", 1, "größe\n\t", {{"n", "12", true}, {"empty", ""}, {"n", "again"}});
  sent.time += 123;
  sent.severity = Severity::kFatal;
  sent.trace_id = telemetry::TraceId::generate();
  sent.span_id = telemetry::SpanId::generate();
  store_->append({sent});
  for (int round = 0; round < 2; ++round) {
    const LogPage page = store_->search({.trace_id = sent.trace_id}, {});
    ASSERT_EQ(page.lines.size(), 1U);
    const LogLine& got = page.lines[0];
    EXPECT_EQ(std::tie(got.time, got.severity, got.message, got.fields, got.span_id, *got.source),
              std::tie(sent.time, sent.severity, sent.message, sent.fields, sent.span_id, *sent.source));
    fill("order", 0, 200);
    reopen();
  }
}

TEST_F(LogStoreTest, selects_by_each_condition) {
  LogLine failed = line("payment", 2, "Card DECLINED", {{"reason", "Insufficient funds"}});
  failed.severity = Severity::kError;
  store_->append({line("order", 1, "stored", {{"status", "200", true}}), failed, line("order", 3, "shipped")});
  EXPECT_EQ(all({.services = {"order"}}), (Messages{"stored", "shipped"}));
  EXPECT_EQ(all({.instance = "payment-1"}), Messages{"Card DECLINED"});
  EXPECT_EQ(all({.min_severity = Severity::kWarning}), Messages{"Card DECLINED"});
  EXPECT_EQ(all({.texts = {"declin", "FUNDS"}}), Messages{"Card DECLINED"});
  EXPECT_EQ(all({.texts = {"declin", "stored"}}), Messages{});
  EXPECT_EQ(all({.fields = {{"status", "200"}, {"host.name", "ship"}}}), Messages{"stored"});
  EXPECT_EQ(all({.from = failed.time, .to = failed.time + fixtures::kLogSecond}), Messages{"Card DECLINED"});
}

TEST_F(LogStoreTest, filters_and_times_skip_blocks_without_losing_matches) {
  use_small_quota();
  fill("order", 0, 500);
  LogLine rare = line("order", 125, "Deadlock Detected", {{"table", "stock"}, {"waited", "1.5", true}});
  rare.trace_id = telemetry::TraceId::generate();
  store_->append({rare});
  fill("order", 504, 500);
  for (const LogQuery& query : {LogQuery{.texts = {"LOCK det"}}, LogQuery{.trace_id = rare.trace_id},
                                LogQuery{.fields = {{"table", "stock"}, {"waited", "1.5"}, {"host.name", "ship"}}},
                                LogQuery{.from = rare.time, .to = rare.time + 1}}) {
    const LogPage page = store_->search(query, {});
    EXPECT_EQ(messages_of(page), Messages{"Deadlock Detected"});
    EXPECT_LT(page.cost.lines_read, 600U);
  }
  EXPECT_LT(store_->search({}, {.limit = 5}).cost.lines_read, 200U);
}

TEST_F(LogStoreTest, pages_return_each_line_once_in_every_order) {
  use_small_quota();
  fill("order", 300, 300);
  fill("user", 0, 300);
  for (const LogOrder order : {LogOrder::kNewestFirst, LogOrder::kOldestFirst, LogOrder::kArrival}) {
    Messages seen;
    LogPaging paging{.limit = 37, .order = order};
    do {
      const LogPage page = store_->search({}, paging);
      for (const LogLine& one : page.lines) seen.push_back(one.message);
      paging.after = page.next;
    } while (paging.after);
    Messages expected = numbered(0, 600);
    if (order == LogOrder::kNewestFirst) std::ranges::reverse(expected);
    if (order == LogOrder::kArrival) std::ranges::rotate(expected, expected.begin() + 300);
    EXPECT_EQ(seen, expected);
  }
}

TEST_F(LogStoreTest, a_follower_misses_nothing_while_heads_are_sealed) {
  use_small_quota();
  std::thread writer([this] { fill("order", 0, 1000); });
  Messages seen;
  for (LogQuery query; query.after_sequence < 1000;) {
    const LogPage page = store_->search(query, {.limit = 50, .order = LogOrder::kArrival});
    for (const LogLine& one : page.lines) seen.push_back(one.message);
    query.after_sequence = page.resume_after();
  }
  writer.join();
  EXPECT_EQ(seen, numbered(0, 1000));
}

TEST_F(LogStoreTest, a_scan_finds_a_head_that_was_sealed_meanwhile) {
  use_small_quota();
  fill("first", 0, 1);
  fill("order", 4, 5);
  Messages seen;
  store_->scan({}, [&](const LogLine& one) {
    if (seen.empty()) fill("order", 100, 200);
    seen.push_back(one.message);
    return true;
  });
  EXPECT_EQ(seen, (Messages{"line 0", "line 4", "line 5", "line 6", "line 7", "line 8"}));
}

TEST_F(LogStoreTest, a_flood_evicts_only_its_own_oldest_lines) {
  options_.service_quotas["audit"] = 1024 * 1024;
  use_small_quota();
  fill("quiet", 0, 20);
  fill("audit", 0, 4000);
  fill("flood", 0, 4000);
  EXPECT_EQ(all({.services = {"quiet"}}), numbered(0, 20));
  EXPECT_EQ(all({.services = {"audit"}}).size(), 4000U);
  const auto evicted = static_cast<int>(store_->statistics().evicted_lines);
  EXPECT_GT(evicted, 0);
  EXPECT_EQ(all({.services = {"flood"}}), numbered(evicted, 4000 - evicted));
  EXPECT_LE(store_->services()[1].bytes, options_.service_quota_bytes);
  EXPECT_EQ(store_->statistics().stored_bytes, disk_.used_bytes());
}

TEST_F(LogStoreTest, the_total_quota_takes_from_the_largest_service) {
  options_.total_quota_bytes = 64 * 1024;
  reopen();
  fill("quiet", 0, 20);
  fill("flood", 0, 3000);
  EXPECT_EQ(all({.services = {"quiet"}}).size(), 20U);
  EXPECT_LE(disk_.used_bytes(), options_.total_quota_bytes);
}

TEST_F(LogStoreTest, lines_expire_by_their_arrival) {
  skerry::internal::SimulatedClock clock{steady_now(), system_now()};
  const auto* previous = skerry::internal::set_thread_clock(&clock);
  const Defer restore([previous] { skerry::internal::set_thread_clock(previous); });
  fill("order", 0, 10);
  clock.system += std::chrono::days(4);
  clock.steady += std::chrono::days(4);
  store_->maintain();
  fill("order", 10, 10);
  clock.system += std::chrono::days(4);
  clock.steady += std::chrono::days(4);
  store_->maintain();
  EXPECT_EQ(all(), numbered(10, 10));
  clock.system += std::chrono::days(4);
  clock.steady += std::chrono::days(4);
  store_->maintain();
  EXPECT_EQ(store_->statistics().expired_lines, 20U);
  EXPECT_EQ(disk_.used_bytes(), 0U);
}

TEST_F(LogStoreTest, a_clock_that_was_ahead_neither_deletes_lines_nor_keeps_them_for_ever) {
  skerry::internal::SimulatedClock clock{steady_now(), system_now()};
  const auto* previous = skerry::internal::set_thread_clock(&clock);
  const Defer restore([previous] { skerry::internal::set_thread_clock(previous); });
  use_small_quota();
  fill("order", 0, 10);
  clock.system += std::chrono::days(365);
  store_->maintain();
  reopen();
  fill("order", 10, 300);
  clock.system -= std::chrono::days(365);
  fill("order", 310, 300);
  store_->maintain();
  EXPECT_EQ(all().size(), 610U);
  clock.system += std::chrono::days(8);
  clock.steady += std::chrono::days(8);
  store_->maintain();
  EXPECT_EQ(all().size(), 0U);
}

TEST_F(LogStoreTest, stops_growing_while_the_disk_is_low_on_space) {
  options_.service_quota_bytes = 128 * 1024;
  options_.min_free_bytes = UINT64_MAX;
  // The floor looks at the file system of the directory, so it must exist outside the in-memory disk too.
  store_ = LogStore::open(disk_, "/tmp", options_).value();
  for (int service = 0; service < 100; ++service) ASSERT_EQ(fill(std::to_string(service), 0, 60), 60U);
  EXPECT_TRUE(store_->statistics().disk_low);
  EXPECT_GT(store_->statistics().evicted_lines, 0U);
  EXPECT_LE(disk_.used_bytes(), 128U * 1024);
}

TEST_F(LogStoreTest, a_named_service_always_has_a_place) {
  options_.max_services = 1;
  options_.service_quotas["order"] = 1 << 20;
  reopen();
  EXPECT_EQ(fill("other", 0, 1) + fill("order", 0, 1), 2U);
  EXPECT_TRUE(store_->append({line("third", 0, "x")}).message.contains("telemetry.logs.max_services"));
}

TEST_F(LogStoreTest, a_wrong_clock_is_replaced_and_recorded) {
  LogLine untimed = line("order", 0, "untimed");
  untimed.time = 0;
  store_->append({line("order", 86'400, "ahead"), line("order", -86'400 * 30, "behind"), untimed});
  const LogPage page = store_->search({.from = start_, .to = start_ + 3 * 3600 * fixtures::kLogSecond}, {});
  ASSERT_EQ(messages_of(page), (Messages{"untimed", "behind", "ahead"}));
  EXPECT_EQ(page.lines[2].find(kOriginalTimeField)->value, std::to_string(start_ + 86'400 * fixtures::kLogSecond));
  EXPECT_EQ(store_->statistics().skewed_lines, 2U);
}

TEST_F(LogStoreTest, a_higher_limit_keeps_a_long_line_whole) {
  options_.max_line_bytes = 1 << 20;
  reopen();
  store_->append({line("order", 0, std::string(1'000'000, 'x'))});
  options_.max_line_bytes = kMaxLogLineBytes;
  reopen();
  EXPECT_EQ(store_->search({}, {}).lines.at(0).message.size(), 1'000'000U);
}

TEST_F(LogStoreTest, huge_lines_are_truncated_and_end_a_page_early) {
  std::string huge;
  for (int n = 0; n < 200'000; ++n) huge += "€";
  store_->append(std::vector<LogLine>(50, line("order", 0, huge, {{"user", "u1"}})));
  const LogPage page = store_->search({}, {});
  ASSERT_TRUE(page.next.has_value());
  EXPECT_LT(page.lines.size(), 50U);
  EXPECT_LE(page.lines[0].bytes(), kMaxLogLineBytes);
  EXPECT_TRUE(is_utf8(page.lines[0].message));
  EXPECT_EQ(page.lines[0].find("user")->value, "u1");
  EXPECT_NE(page.lines[0].find(kTruncatedField), nullptr);
  EXPECT_EQ(store_->statistics().truncated_lines, 50U);
}

TEST_F(LogStoreTest, rejects_services_beyond_the_limit) {
  options_.max_services = 2;
  reopen();
  const LogAppendOutcome outcome = store_->append(
      {line("a", 0, "x"), line("b", 0, "x"), line("c", 0, "x"), line(std::string(300, 'a'), 0, "long name")});
  EXPECT_EQ(outcome.accepted, 2U);
  EXPECT_EQ(outcome.rejected, 2U);
  EXPECT_EQ(outcome.disk_error, "");
  EXPECT_EQ(store_->statistics().rejected_lines, 2U);
}

TEST_F(LogStoreTest, a_full_disk_drops_and_counts_new_lines_until_there_is_room) {
  use_small_quota();
  disk_.set_capacity(12'000);
  const std::size_t accepted = fill("order", 0, 1000);
  EXPECT_LT(accepted, 1000U);
  EXPECT_EQ(store_->statistics().failed_lines, 1000 - accepted);
  disk_.set_capacity(1'000'000);
  EXPECT_EQ(fill("order", 1000, 200), 200U);
  reopen();
  EXPECT_EQ(all().size(), accepted + 200);
  EXPECT_EQ(store_->statistics().damaged_blocks, 0U);
}

TEST_F(LogStoreTest, a_full_disk_is_reported_as_a_disk_error) {
  disk_.set_capacity(1);
  EXPECT_NE(store_->append({line("order", 0, "x")}).disk_error, "");
}

TEST_F(LogStoreTest, a_crash_at_any_write_loses_and_repeats_no_accepted_line) {
  use_small_quota();
  for (int changes = 1; changes < 45; ++changes) {
    const std::string service = "s" + std::to_string(changes);
    disk_.crash_after(changes);
    const auto accepted = static_cast<int>(fill(service, 0, 300));
    disk_.restart_process();
    reopen();
    fill(service, accepted, 100);
    EXPECT_EQ(all({.services = {service}}), numbered(0, accepted + 100)) << changes;
  }
}

TEST_F(LogStoreTest, goes_on_in_new_files_if_its_files_are_read_only) {
  // Root may write to any file. This changes nothing for other users.
  constexpr uid_t kNobody = 65534;
  ::setfsuid(kNobody);
  const Defer restore([] { ::setfsuid(::geteuid()); });
  const disk::TemporaryDirectory directory;
  disk::PosixDisk disk;
  for (int round = 0; round < 3; ++round) {
    store_ = LogStore::open(disk, directory.path("logs"), options_).value();
    EXPECT_EQ(fill("order", 5 * round, 5), 5U);
    EXPECT_TRUE(store_->sync());
    EXPECT_EQ(all(), numbered(0, 5 * round + 5));
    store_.reset();
    for (const auto& file : std::filesystem::directory_iterator(directory.path("logs"))) {
      std::filesystem::permissions(file, std::filesystem::perms::owner_read);
    }
  }
}

TEST_F(LogStoreTest, a_power_failure_keeps_synced_lines_and_an_idle_store_does_not_sync) {
  for (int round = 0; round < 10; ++round) {
    for (const char* service : {"order", "user"}) {
      fill(service, 5 * round, 5);
      ASSERT_TRUE(store_->sync());
    }
    const int changes = disk_.changes();
    ASSERT_TRUE(store_->sync());
    EXPECT_EQ(disk_.changes(), changes);
    disk_.restart(static_cast<std::uint32_t>(round));
    reopen();
  }
  for (const char* service : {"order", "user"}) EXPECT_EQ(all({.services = {service}}), numbered(0, 50));
}

TEST_F(LogStoreTest, a_power_failure_keeps_compressed_lines_and_repeats_none) {
  use_small_quota();
  for (std::uint32_t seed = 0; seed < 20; ++seed) {
    const std::string service = "s" + std::to_string(seed);
    fill(service, 0, 200);
    disk_.crash_after(static_cast<int>(seed));
    fill(service, 200, 200);
    disk_.restart(seed);
    reopen();
    const Messages kept = all({.services = {service}});
    ASSERT_GE(kept.size(), 150U);
    EXPECT_EQ(Messages(kept.begin(), kept.begin() + 150), numbered(0, 150));
    EXPECT_EQ(std::set(kept.begin(), kept.end()).size(), kept.size());
  }
}

TEST_F(LogStoreTest, damage_costs_only_the_block_that_it_hits) {
  options_.service_quota_bytes = 256 * 1024;
  reopen();
  fill("order", 0, 1000);
  // First the filter or body, which a search notices, and then the header, which recovery notices.
  for (const std::uint64_t offset : {5000U, 10U}) {
    disk_.corrupt(first_segment(), offset, 0xff);
    reopen();
    const Messages kept = all();
    EXPECT_GT(kept.size(), 600U);
    EXPECT_LT(kept.size(), 1000U);
    EXPECT_EQ(store_->statistics().damaged_blocks, 1U);
  }
}

}  // namespace
}  // namespace skerry::platform::collector
