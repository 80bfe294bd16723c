// SPDX-License-Identifier: Apache-2.0
#include <fstream>

#include "platform/simulator_engine/search/regressions.h"
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/timeout.h"
#include "skerry/disk/temporary_directory.h"

namespace skerry::platform::simulator {
namespace {

// It fails if the service dies between its two writes.
sim::System system_with_two_writes() {
  sim::System system = system_that([](Service& app) -> Task<> {
    co_await add_mark(app);
    co_await add_mark(app);
  });
  system.users(5, [](World& world, int user) -> Task<> {
    co_await sleep(100ms * (user + 1));
    co_await world.post("http://app/act");
  });
  return system;
}

TEST(Search, shrinks_a_failure_to_one_fault_and_one_user_and_repeats_it) {
  sim::System system = system_with_two_writes();
  system.eventually("pairs", [](World& world) { EXPECT_EQ(world.number("app", "select count(*) % 2 from marks"), 0); });
  const sim::Report found = sim::search(system);
  ASSERT_TRUE(breaks(found, "pairs", "with 1 fault"));
  EXPECT_EQ(parse_schedule(found.schedule)->users.value().size(), 1U) << found.text;
  EXPECT_EQ(replay(system, found.schedule).text, found.text);
  EXPECT_EQ(sim::search(system, {.jobs = 3}).text, found.text);
}

TEST(Search, keeps_all_users_if_a_rule_counts_on_them) {
  sim::System system = system_with_two_writes();
  system.eventually("all", [](World& world) { EXPECT_EQ(world.number("app", "select count(*) from marks"), 12); });
  // The failure of some other seeds needs two faults.
  const sim::Report found = sim::search(system, {.first_seed = 11});
  ASSERT_TRUE(breaks(found, "all", "with 1 fault"));
  EXPECT_EQ(parse_schedule(found.schedule)->users, std::nullopt);
}

TEST(Search, strikes_in_code_that_runs_only_after_a_failure) {
  sim::System system({.settle_timeout = 5s});
  system.service("b", [](Service& app) { app.post("/b", []() -> Task<> { co_return; }); });
  system.service("a", [](Service& app) {
    sql::Database& db = app.database({"create table u (n); create table v (n)"});
    app.post("/a", [&]() -> Task<> {
      if (co_await with_timeout(3s, app.http_client().post("http://b/b", "x", "text/plain")).result()) co_return;
      co_await db.execute("insert into u values (1)");
      co_await db.execute("insert into v values (1)");
    });
  });
  system.users(3, [](World& world, int) -> Task<> { co_await world.post("http://a/a"); });
  system.eventually("pairs", [](World& world) {
    EXPECT_EQ(world.number("a", "select count(*) from u"), world.number("a", "select count(*) from v"));
  });
  const sim::Report found = sim::search(system, {.seeds = 60});
  EXPECT_TRUE(breaks(found, "pairs", "committed: insert into u"));
  EXPECT_EQ(sim::search(system, {.seeds = 60, .jobs = 5}).text, found.text);
}

TEST(Search, does_not_take_a_missing_user_for_a_failure) {
  sim::System system = system_that(add_mark, nullptr, {.max_faults = 0});
  system.users(1, [](World& world, int) -> Task<> {
    co_await sleep(1s);
    EXPECT_EQ(world.number("app", "select count(*) from marks"), 1);
  });
  const sim::Report report = sim::search(system, {.seeds = 20});
  EXPECT_TRUE(breaks(report, "", "All users took part"));
  EXPECT_EQ(report.runs, 21);
}

TEST(Search, tells_what_the_broken_rule_has_read_and_folds_the_rest) {
  sim::System system = system_that(add_mark, [](Service& app) {
    app.on_start([&app]() -> Task<> { co_await app.database().execute("create table if not exists beats (n)"); });
    app.background("beats", [&app]() -> Task<> {
      for (int beat = 0;; ++beat, co_await sleep(200ms))
        co_await app.database().execute("insert into beats values (?)", beat);
    });
  });
  system.eventually("no marks", [](World& world) { EXPECT_EQ(world.number("app", "select count(*) from marks"), 0); });
  const sim::Report report = replay(system, "1,pause:app:commit/beats:20:10");
  EXPECT_TRUE(breaks(report, "no marks", "committed: insert into marks"));
  EXPECT_FALSE(report.text.contains("insert into beats")) << report.text;
}

TEST(Search, checks_a_rule_of_always_between_two_commits) {
  sim::System system = system_with_two_writes();
  system.always("pairs", [](World& world) { ASSERT_EQ(world.number("app", "select count(*) % 2 from marks"), 0); });
  EXPECT_TRUE(breaks(sim::search(system), "pairs", "without any fault"));
}

TEST(Search, gives_the_same_hash_wherever_the_memory_lies) {
  const sim::Report first = sim::search(system_with_two_writes(), {.seeds = 20});
  ASSERT_TRUE(passes(first));
  EXPECT_EQ(first.runs, 21);
  std::vector<std::string> holes;
  for (std::size_t i = 0; i < 4'000; ++i) holes.emplace_back(20 + i * 37 % 3'000, 'x');
  for (std::size_t i = 0; i < holes.size(); i += 2) std::string().swap(holes[i]);
  EXPECT_EQ(sim::search(system_with_two_writes(), {.seeds = 20, .jobs = 2}).trace_hash, first.trace_hash);
  EXPECT_NE(sim::search(system_with_two_writes(), {.seeds = 20, .first_seed = 2}).trace_hash, first.trace_hash);
}

TEST(Search, says_what_is_wrong_with_a_test) {
  const auto refuses = [](const std::function<void(sim::System&)>& change, std::string_view text) {
    sim::System system = system_that(add_mark);
    change(system);
    return breaks(replay(system), "the test is valid", text);
  };
  const sim::SetUp nothing = [](Service&) {};
  EXPECT_TRUE(refuses([&](auto& system) { system.service("app", nothing); }, "the name app is taken"));
  EXPECT_TRUE(
      refuses([&](auto& system) { system.service("many", nothing, {.instances = 300}); }, "1 to 240 instances"));
  EXPECT_TRUE(refuses([&](auto& system) { system.release("other", nothing); }, "needs a service()"));
  for (const auto& [query, text] :
       {std::pair("select * from lost", "no such table"), std::pair("delete from marks", "expected a query"),
        std::pair("select ?", "expected 1 arguments")})
    EXPECT_TRUE(
        refuses([&](auto& system) { system.always("x", [&](World& world) { world.number("app", query); }); }, text));
  for (const auto& [url, text] :
       {std::pair("/act", "needs a gateway"), std::pair("http://ap/act", "no service 'ap'")}) {
    const auto call = [&](sim::System& system) {
      system.prepare([&](World& world) -> Task<> { co_await world.get(url); });
    };
    EXPECT_TRUE(refuses(call, text));
  }
  EXPECT_TRUE(
      breaks(replay(system_that(add_mark), "1,crash:other:time:1:1"), "the test is valid", "no crash of other"));
  EXPECT_TRUE(breaks(replay(system_that(add_mark), "1,users:1"), "the test is valid", "only the users 0 to 0"));
  EXPECT_TRUE(replay(system_that(add_mark), "1,crash:app:commit/typo:1:1").text.contains("commit/typo never struck"));
  const sim::SetUp broken = [](Service& app) {
    app.on_start([]() -> Task<> { co_await Error::internal("no licence"); });
  };
  EXPECT_TRUE(breaks(replay(system_that(add_mark, broken)), "the system starts", "no licence"));
}

TEST(Regressions, are_kept_once_and_read_as_editors_save_them) {
  const disk::TemporaryDirectory folder;
  const std::string file = folder.path() / "simulation.seeds";
  const Schedule crash = parse_schedule("7,crash:app:time:5:10").value();
  EXPECT_EQ(read_regressions(file), Regressions());
  std::ofstream(file) << "\xEF\xBB\xBF" << "A.b = 3 # old\r\n\r\nA.c=4";
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(keep_regression(file, "A.b", crash, "a rule\nof two lines"));
  EXPECT_EQ(read_regressions(file), (Regressions{{"A.b", {Schedule{3}, crash}}, {"A.c", {Schedule{4}}}}));
  std::ofstream(file, std::ios::app) << "A.b=5,flood:app:time:1:1\n";
  EXPECT_TRUE(read_regressions(file).error().message().contains("simulation.seeds:5"));
}

TEST(Search, names_kept_schedules_whose_test_is_gone) {
  const disk::TemporaryDirectory folder;
  const std::string file = folder.path() / "simulation.seeds";
  std::ofstream(file) << "Search.renamed=3\nSearch.keeps_all_users_if_a_rule_counts_on_them=4\n";
  const sim::Report report =
      skerry::internal::search_in_test(system_that(add_mark), {.seeds = 0}, {.regressions_file = file});
  EXPECT_TRUE(breaks(report, "", "schedules of Search.renamed, which is no test here"));
  EXPECT_FALSE(report.text.contains("keeps_all_users")) << report.text;
}

}  // namespace
}  // namespace skerry::platform::simulator
