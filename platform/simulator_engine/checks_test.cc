// SPDX-License-Identifier: Apache-2.0
//
// Each built-in check fails for a system that deserves it.
#include <sys/socket.h>

#include <fstream>
#include <random>
#include <thread>

#include "platform/simulator_engine/broker/broker.h"
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/blocking.h"
#include "skerry/async/go.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/queue/queue.h"
#include "skerry/saga/runner.h"

namespace skerry::platform::simulator {
namespace {

Task<> wait_for_ever() { co_await Event().wait(); }

sim::SetUp handle_pings_with(std::string statement) {
  return [statement = std::move(statement)](Service& app) {
    app.on_start([&app]() -> Task<> {
      co_await app.database().execute("insert into marks select 1 where not exists (select 1 from marks)");
    });
    app.subscribe<Ping>("pings", [&app, statement](Ping) -> Task<> { co_await app.database().execute(statement); });
  };
}

TEST(Checks, an_event_that_vanishes_from_the_outbox_is_lost) {
  const sim::System system = system_that([](Service& app) {
    return app.database().transaction([&app](sql::Transaction& tx) -> Task<> {
      co_await app.publish(tx, "pings", Ping());
      co_await tx.execute("delete from skerry_outbox");
    });
  });
  EXPECT_TRUE(breaks(replay(system), "no acknowledged event is lost", "from app to pings left the outbox"));
}

TEST(Checks, an_event_of_a_transaction_that_rolled_back_is_not_lost) {
  const sim::System system = system_that([](Service& app) {
    return app.database().transaction([&app](sql::Transaction& tx) -> Task<> {
      co_await app.publish(tx, "pings", Ping());
      co_await Error::invalid_argument("no");
    });
  });
  EXPECT_TRUE(passes(replay(system), "note: status 400"));
}

TEST(Checks, an_event_that_a_group_skips_is_lost) {
  sim::System system = system_that(publish_ping, handle_pings_with("delete from marks"));
  system.users(1, [](World&, int) -> Task<> {
    co_await sleep(1s);
    Broker& broker = *Broker::current();
    for (std::int32_t i = 0; const Partition& partition : broker.topics().at("pings")) {
      const kafka::TopicPartition where{"pings", i++};
      broker.groups()["app"].offsets[where] = {where, partition.end()};
    }
  });
  EXPECT_TRUE(breaks(replay(system, "1,crash:app:publish/pings:1:2000"), "no acknowledged event is lost",
                     "without handling it"));
}

TEST(Checks, only_a_repeat_that_changes_the_data_takes_effect_twice) {
  const auto twice = [](const char* statement) {
    return replay(system_that(publish_ping, handle_pings_with(statement)), "1,crash:app:commit/marks:1:100");
  };
  EXPECT_TRUE(breaks(twice("update main.marks set mark = mark + 1"), "no event takes effect twice", "mark + 1"));
  EXPECT_TRUE(breaks(twice("INSERT OR IGNORE INTO \"marks\" VALUES (2)"), "no event takes effect twice", "2 times"));
  EXPECT_TRUE(passes(twice("update marks set mark = 7"), "fault: crash"));
  const sim::System system = system_that(publish_ping, handle_pings_with("update marks set mark = mark + 1"));
  EXPECT_TRUE(passes(replay(system, "1,duplicate:app:publish/pings:1:100"), "app: received Ping: duplicate"));
}

TEST(Checks, a_commit_counts_if_it_survives_the_death_of_its_process) {
  const sim::System system = system_that(publish_ping, handle_pings_with("update marks set mark = mark + 1"));
  EXPECT_TRUE(breaks(replay(system, "1,crash:app:sync/marks:1:100"), "no event takes effect twice", "2 times"));
  EXPECT_TRUE(passes(replay(system, "1,power-cut:app:sync/marks:1:100"), "fault: power-cut"));
}

TEST(Checks, repeats_that_cancel_out_take_effect_once) {
  const sim::System system = system_that(publish_ping, [](Service& app) {
    app.subscribe<Ping>("pings", [&app](Ping) -> Task<> {
      co_await app.database().execute("delete from marks");
      co_await add_mark(app);
    });
  });
  EXPECT_TRUE(passes(replay(system, "1,crash:app:commit/marks:1:100"), "fault: crash"));
}

TEST(Checks, a_task_takes_effect_twice_but_two_equal_tasks_do_not) {
  std::optional<queue::Queue<Ping>> tasks;
  const sim::System system = system_that(
      [&](Service&) -> Task<> {
        co_await tasks->push(Ping());
        co_await sleep(1s);
        co_await tasks->push(Ping());
      },
      [&](Service& app) { app.work(tasks.emplace(app.queue<Ping>("tasks")), [&app](Ping) { return add_mark(app); }); });
  EXPECT_TRUE(passes(replay(system), "note: 2 marks"));
  EXPECT_TRUE(breaks(replay(system, "1,duplicate:app:publish/tasks:1:500"), "no event takes effect twice",
                     "3 times for a task"));
}

TEST(Checks, invalid_sql_and_an_exit_fail_although_no_rule_looks) {
  const auto invalid = [](Service& app) -> Task<> { co_await app.database().execute("select now()"); };
  EXPECT_TRUE(breaks(replay(system_that(invalid)), "every statement fits the schema", "no such function"));
  const auto exits = [](Service& app) -> Task<> {
    co_return app.background("poll", []() -> Task<> { co_await Error::unavailable("no answer"); });
  };
  EXPECT_TRUE(breaks(replay(system_that(exits)), "no service exits by itself", "no answer"));
}

TEST(Checks, a_steady_stream_is_at_rest_only_with_a_lag) {
  const sim::SetUp stream = [](Service& app) {
    app.subscribe<Ping>("pings", [&app](Ping) -> Task<> {
      co_await sleep(500ms);
      co_await publish_ping(app);
    });
  };
  EXPECT_TRUE(breaks(replay(system_that(publish_ping, stream)), "the system settles", "max_lag"));
  EXPECT_TRUE(passes(replay(system_that(publish_ping, stream, {.max_lag = 2s}))));
}

TEST(Checks, a_lag_does_not_excuse_the_work_of_the_users) {
  const sim::SetUp stuck = [](Service& app) { app.subscribe<Ping>("pings", [](Ping) { return wait_for_ever(); }); };
  EXPECT_TRUE(breaks(replay(system_that(publish_ping, stuck, {.max_lag = 10s})), "the system settles", "pings"));
}

TEST(Checks, a_clock_that_is_set_back_may_delay_the_rest) {
  const auto publish = [](Service& app) {
    return app.database().transaction([&app](sql::Transaction& tx) { return app.publish(tx, "pings", Ping()); });
  };
  for (const int back_ms : {60'000, 6 * 3'600'000}) {
    EXPECT_TRUE(passes(replay(system_that(publish, handle_pings_with("delete from marks")),
                              fmt::format("1,crash:app:publish/pings:1:1000,clock-skew:app:time:2000:-{}", back_ms)),
                       "fault: clock-skew"));
  }
}

TEST(Checks, a_loop_may_wait_for_the_clock_but_not_for_ever) {
  const auto spin_for = [](std::chrono::milliseconds time) {
    return system_that([time](Service&) -> Task<> {
      for (const auto end = steady_now() + time; steady_now() < end;) co_await yield();
    });
  };
  EXPECT_TRUE(passes(replay(spin_for(2ms)), "note: status 204"));
  EXPECT_TRUE(breaks(replay(spin_for(1h)), "no program crashes or hangs", "in app: "));
}

TEST(Checks, a_dead_letter_fails_unless_it_is_allowed) {
  const sim::SetUp refuse = [](Service& app) {
    app.subscribe<Ping>("pings", [](Ping) -> Task<> { co_await Error::invalid_argument("unreadable"); });
  };
  EXPECT_TRUE(breaks(replay(system_that(publish_ping, refuse)), "nothing becomes a dead letter", "unreadable"));
  EXPECT_TRUE(passes(replay(system_that(publish_ping, refuse, {.without_checks = {sim::Check::kNoDeadLetters}}))));
}

TEST(Checks, a_saga_that_a_release_no_longer_knows_never_ends) {
  std::shared_ptr<saga::Runner> sagas;
  const auto version = [&sagas](int number) {
    return [&sagas, number](Service& app) {
      sagas = std::make_shared<saga::Runner>(app.database());
      app.on_start([sagas, number]() -> Task<> {
        saga::Definition<Ping> slow("slow", number);
        slow.step("wait").run([](saga::Call<Ping>&) -> Task<> { co_await sleep(5s); });
        co_await sagas->create_tables();
        co_await sagas->add(slow);
      });
      app.background("sagas", [sagas] { return sagas->run(); });
    };
  };
  const auto start = [&](Service& app) {
    return app.database().transaction([&](sql::Transaction& tx) { return sagas->start(tx, "slow", "s1", Ping()); });
  };
  sim::System system = system_that(start, version(1));
  system.release("app", version(2));
  EXPECT_TRUE(breaks(replay(system, "1,release:app:time:100:100"), "every saga ends", "the saga slow s1 is running"));
  EXPECT_TRUE(passes(replay(system, "1,release:app:time:100:100,rollback:app:time:2000:100"), "fault: rollback"));
}

TEST(Checks, a_detached_task_must_end) {
  const auto leak = [](Service&) -> Task<> { co_return go_named("maintenance", wait_for_ever); };
  EXPECT_TRUE(breaks(replay(system_that(leak)), "no task is left", "maintenance"));
  const auto linger = [](Service&) -> Task<> { co_return go([]() -> Task<> { co_await sleep(10s); }); };
  EXPECT_TRUE(passes(replay(system_that(linger))));
}

TEST(Checks, a_service_must_start_again_and_stop) {
  const sim::SetUp once = [](Service& app) {
    app.on_start([&app]() -> Task<> {
      if (co_await app.database().one<int>("select mark from marks")) co_await Error::internal("cannot read marks");
    });
  };
  EXPECT_TRUE(breaks(replay(system_that(add_mark, once), "1,crash:app:time:100:10"), "the system settles",
                     "cannot read marks"));
  const sim::SetUp stubborn = [](Service& app) { app.on_stop(wait_for_ever); };
  EXPECT_TRUE(breaks(replay(system_that(add_mark, stubborn)), "the services stop when asked", "app still runs"));
}

TEST(Checks, a_panic_and_a_crash_keep_their_story) {
  const auto panics = [](Service&) -> Task<> { co_return panic("out of seats"); };
  EXPECT_TRUE(breaks(replay(system_that(panics)), "no handler panics", "out of seats"));
  const auto aborts = [](Service& app) -> Task<> {
    co_await add_mark(app);
    SKERRY_CHECK(false, "the books are wrong");
  };
  const sim::Report report = sim::search(system_that(aborts));
  EXPECT_TRUE(breaks(report, "no program crashes or hangs", "the books are wrong"));
  EXPECT_TRUE(report.text.contains("app committed: insert into marks")) << report.text;
}

TEST(Checks, the_users_must_finish) {
  sim::System system = system_that(add_mark, nullptr, {.workload_timeout = 10s});
  system.users(1, [](World&, int) { return wait_for_ever(); });
  EXPECT_TRUE(breaks(replay(system), "the users finish as expected", "workload_timeout"));
}

TEST(Checks, code_that_escapes_is_named) {
  const disk::TemporaryDirectory folder;
  const std::vector<std::pair<const char*, std::function<void()>>> escapes{
      {"started a thread", [] { std::thread([] {}).join(); }},
      {"read a system clock", [] { (void)std::chrono::system_clock::now(); }},
      {"used the real network", [] { (void)::socket(AF_INET, SOCK_STREAM, 0); }},
      {"used the system's randomness", [] { (void)std::random_device()(); }},
      {"used the system's randomness", [] { (void)std::ifstream("/dev/urandom").get(); }},
      {"changed the real file", [&] { std::filesystem::remove(folder.path() / "out"); }},
      {"changed the real file", [&] { std::ofstream(folder.path() / "out") << "x"; }}};
  for (const auto& [what, escape] : escapes) {
    const sim::Report report = replay(system_that([&](Service&) { return blocking(escape); }));
    EXPECT_TRUE(breaks(report, "no code escapes the simulation", fmt::format("app {}", what)));
    EXPECT_TRUE(report.text.contains("checks_test.cc")) << report.text;
  }
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
  for (const auto& [what, escape] : escapes) escape();
  EXPECT_FALSE(std::filesystem::is_empty(folder.path()));
}

}  // namespace
}  // namespace skerry::platform::simulator
