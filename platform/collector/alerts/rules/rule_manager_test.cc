// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/alerts/rules/rule_manager.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "platform/collector/promql/memory_storage.h"
#include "skerry/async/sleep.h"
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
    RuleManager rules({.generated_rules = {.down_for = 0s, .platform = true}}, storage, note);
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

}  // namespace
}  // namespace skerry::platform::collector::alerts
