// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_manager.h"

#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <string>
#include <vector>

#include "platform/collector/metrics/promql/memory_storage.h"
#include "skerry/async/race.h"
#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/sim/simulation.h"

namespace skerry::platform::collector::alerts {
namespace {

using namespace std::chrono_literals;

TEST(RuleManagerTest, a_jump_of_the_clock_does_not_end_an_alert) {
  promql::MemoryStorage storage;
  std::vector<std::string> reports;
  const auto note = [&reports](const std::vector<Alert>& alerts) {
    for (const Alert& alert : alerts) reports.emplace_back(alert.is_firing() ? "firing" : "resolved");
  };
  sim::Simulation simulation({});
  sim::Host& host = simulation.add_host("collector", [&](sim::Host&) -> Task<> {
    storage.add({{"__name__", "skerry_rule_files_invalid"}}, {current_timestamp(), 1});
    RuleManager rules({.generated_rules = {.down_for = 0s}}, storage, note);
    co_await rules.load();
    co_await rules.run("http://collector");
  });
  EXPECT_TRUE(simulation.run([&]() -> Task<> {
    co_await sleep(20s);
    host.set_date_error(9000h);
    co_await sleep(40s);
    host.set_date_error(0h);
    const std::size_t before = reports.size();
    co_await sleep(3min);
    EXPECT_GT(before, 0U);
    EXPECT_GT(reports.size(), before) << "the rules are evaluated again";
    EXPECT_EQ(reports, std::vector<std::string>(reports.size(), "firing"));
  }));
}

/// Holds no series. Reading `slow` takes kSlowEvaluation `passing_reads` times, and then until the test ends.
class SlowStorage final : public SeriesStorage {
 public:
  Result<> select(std::span<const Matcher> matchers, TimeRange, const Visitor&) const override {
    if (matchers.empty()) return {};
    if (matchers[0].value() == "quick") ++quick_reads;
    if (matchers[0].value() == "skerry_rule_files_invalid") ++generated_reads;
    if (matchers[0].value() != "slow") return {};
    (++slow_reads <= passing_reads ? has_passed : has_ended).wait(false);
    return {};
  }
  void select_labels(std::span<const Matcher>, TimeRange, const std::function<void(const Labels&)>&) const override {}
  std::vector<SeriesExemplars> exemplars(std::span<const Matcher>, TimeRange) const override { return {}; }
  std::vector<MetricMetadata> metadata() const override { return {}; }
  Result<std::size_t> append(const std::string&, std::span<const LabelledSample>) override { return 0; }

  /// Returns once `reads` has grown after so many reads of `slow` have begun, or after 20 seconds.
  Task<> expect_progress(const std::atomic<int>* reads, int after_slow_reads) {
    const auto deadline = std::chrono::steady_clock::now() + 20s;
    while (slow_reads < passing_reads) co_await sleep(10ms);
    if (passing_reads > 0) co_await sleep(kSlowEvaluation);
    has_passed = true;
    has_passed.notify_all();
    while (slow_reads < after_slow_reads && std::chrono::steady_clock::now() < deadline) co_await sleep(10ms);
    const int wanted = *reads + 5;
    while (*reads < wanted && std::chrono::steady_clock::now() < deadline) co_await sleep(10ms);
    EXPECT_GE(*reads, wanted);
    has_ended = true;
    has_ended.notify_all();
  }

  int passing_reads = 0;
  mutable std::atomic<int> slow_reads{0};
  mutable std::atomic<int> quick_reads{0};
  mutable std::atomic<int> generated_reads{0};
  std::atomic<bool> has_passed{false};
  std::atomic<bool> has_ended{false};
};

void run_beside_two_slow_groups(SlowStorage& storage, const std::atomic<int>& reads, int after_slow_reads) {
  const disk::TemporaryDirectory folder;
  const std::string file = (folder.path() / "rules.yaml").string();
  std::ofstream(file) << "groups: [{name: a, rules: [{record: a, expr: slow}]}, "
                         "{name: b, rules: [{record: b, expr: slow}]}, {name: c, rules: [{record: c, expr: quick}]}]";
  Runtime runtime({.workers = 1});
  EXPECT_TRUE(runtime.run([&]() -> Task<> {
    const AlertSettings settings{.rule_files = {{file}}, .evaluation_interval = 20ms, .max_concurrent_groups = 2};
    RuleManager rules(settings, storage, [](const std::vector<Alert>&) {});
    co_await rules.load();
    co_await race(rules.run("http://collector"), storage.expect_progress(&reads, after_slow_reads));
  }));
}

TEST(RuleManagerTest, the_generated_rules_do_not_wait_for_those_of_files) {
  SlowStorage storage;
  run_beside_two_slow_groups(storage, storage.generated_reads, 2);
}

TEST(RuleManagerTest, groups_that_were_slow_leave_a_turn_for_the_others) {
  SlowStorage storage;
  storage.passing_reads = 2;
  run_beside_two_slow_groups(storage, storage.quick_reads, 3);
}

}  // namespace
}  // namespace skerry::platform::collector::alerts
