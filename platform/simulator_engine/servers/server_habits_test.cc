// SPDX-License-Identifier: Apache-2.0
//
// What teams do with PostgreSQL and Redis, although the text of a request does not show it: functions, locks, roles,
// pipelines and expiring keys.
#include "platform/simulator_engine/request.h"
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/timeout.h"
#include "skerry/redis/client.h"

namespace skerry::platform::simulator {
namespace {

constexpr const char* kFunctions = R"(
  insert into marks values (0);
  create function bump() returns int language sql as 'update marks set mark = mark + 1 returning mark';
  create function settle() returns int language sql as 'update marks set mark = 7 returning mark';
  create procedure bump_too() language sql as 'update marks set mark = mark + 1';
  create function ring() returns void language sql as $$ select pg_notify('news', 'ring') $$;
)";

class PostgresHabits : public ::testing::Test {
 protected:
  static sim::System system(const char* schema, const std::function<Task<>(Service&)>& act,
                            const sim::SetUp& more = nullptr, std::string setup = {}) {
    sim::System made({.arrival_interval = 0ms, .settle_timeout = 30s, .postgres_setup = std::move(setup)});
    const sim::SetUp set_up = [=](Service& app) {
      app.database({kMarks, schema});
      app.post("/act", [&app, act] { return act(app); });
      if (more) more(app);
    };
    made.service("app", set_up, deployed_on("postgres://db.example/shop"));
    made.users(1, [](World& world, int) -> Task<> { co_await world.post("http://app/act"); });
    return made;
  }

  static sim::System with_even_marks(const std::function<Task<>(Service&)>& act) {
    sim::System made = system(kFunctions, act);
    made.always("even", [](World& world) { EXPECT_EQ(world.number("app", "select mark % 2 from marks"), 0); });
    return made;
  }
};

TEST_F(PostgresHabits, a_write_in_a_function_is_a_commit) {
  const auto twice = [](Service& app) -> Task<> {
    for (int i = 0; i < 2; ++i) co_await app.database().execute("select bump()");
  };
  EXPECT_TRUE(breaks(replay(with_even_marks(twice)), "even", "committed: select bump(), which wrote to marks"));
  EXPECT_TRUE(
      passes(replay(system(kFunctions, twice), "1,unknown-commit:app:committing/marks:1:0"), "fault: unknown-commit"));
  const auto as_reads = [](Service& app) -> Task<> {
    for (int i = 0; i < 2; ++i) co_await app.database().exactly_one<int>("select bump()");
  };
  EXPECT_TRUE(breaks(replay(with_even_marks(as_reads)), "even", "mark % 2"));
}

TEST_F(PostgresHabits, a_repeated_effect_is_seen_in_a_function_a_procedure_and_a_with_clause) {
  const auto handled_twice = [](const char* statement) {
    const sim::SetUp handle = [statement](Service& app) {
      app.subscribe<Ping>("pings", [&app, statement](Ping) -> Task<> { co_await app.database().execute(statement); });
    };
    return replay(system(kFunctions, publish_ping, handle), "1,unknown-commit:app:committing/marks:1:0");
  };
  for (const char* statement :
       {"select bump()", "call bump_too()", "with c as (update marks set mark = mark + 1 returning 1) select from c"})
    EXPECT_TRUE(breaks(handled_twice(statement), "no event takes effect twice", statement));
  EXPECT_TRUE(passes(handled_twice("select settle()"), "fault: unknown-commit"));
}

TEST_F(PostgresHabits, a_notification_from_a_function_arrives) {
  const sim::SetUp listen = [](Service& app) {
    app.background("listener", [&app]() -> Task<> {
      const auto listener = co_await app.database().listen({"news"});
      for (;;) log::warning("heard " + (co_await listener->next()).payload);
    });
  };
  const auto ring = [](Service& app) -> Task<> { co_await app.database().execute("select ring()"); };
  EXPECT_TRUE(passes(replay(system(kFunctions, ring, listen)), "app: logged \"heard ring\""));
}

TEST_F(PostgresHabits, the_story_has_an_error_that_a_background_task_hides) {
  const sim::SetUp poll = [](Service& app) {
    app.background("poller", [&app]() -> Task<> {
      for (;; co_await sleep(100ms)) (void)co_await app.database().execute("select 1 / (mark - 1) from marks").result();
    });
  };
  EXPECT_TRUE(breaks(replay(system(kFunctions, add_mark, poll)), "", "app was refused: division by zero"));
}

TEST_F(PostgresHabits, a_rule_waits_only_for_a_lock_on_its_own_table) {
  const auto beside = [](const char* locking) {
    sim::System made = system(
        "create table other (n int); create table parts (n int) partition by list (n)",
        [](Service& app) -> Task<> {
          co_await sleep(100ms);
          co_await add_mark(app);
          co_await app.database().execute("delete from marks");
        },
        [locking](Service& app) {
          app.post("/lock", [&app, locking]() -> Task<> {
            co_await app.database().transaction([locking](sql::Transaction& tx) -> Task<> {
              co_await tx.execute(locking);
              co_await sleep(1s);
            });
          });
        });
    made.users(1, [](World& world, int) -> Task<> { co_await world.post("http://app/lock"); });
    return made;
  };
  sim::System unrelated = beside("lock table other");
  unrelated.always("none", [](World& world) { EXPECT_EQ(world.number("app", "select count(*) from marks"), 0); });
  EXPECT_TRUE(breaks(replay(unrelated), "none", "insert into marks"));
  sim::System locked = beside("create table part partition of parts for values in (1)");
  locked.always("none", [](World& world) { EXPECT_EQ(world.number("app", "select count(*) from parts"), 0); });
  EXPECT_TRUE(breaks(replay(locked), "", "the rule \"none\" had to wait for a service's lock"));

  const auto count_parts = [](World& world) { return world.number("app", "select count(*) from parts"); };
  sim::System looked_at = beside("lock table parts");
  looked_at.sometimes("marked", [=](World& world) {
    return count_parts(world) == 0 && world.number("app", "select count(*) from marks") == 1;
  });
  looked_at.eventually("empty", [=](World& world) { EXPECT_EQ(count_parts(world), 0); });
  EXPECT_TRUE(passes(replay(looked_at)));
  looked_at.users(1, [=](World& world, int) -> Task<> {
    co_await sleep(500ms);
    count_parts(world);
  });
  EXPECT_TRUE(breaks(replay(looked_at), kValidTest, "app has locked the table, and a user's query cannot wait"));
}

TEST_F(PostgresHabits, time_passes_between_transactions_and_letters_have_cases) {
  const sim::Report report =
      replay(system("create table history (at timestamptz primary key default now())", [](Service& app) -> Task<> {
        sql::Database& db = app.database();
        for (int i = 0; i < 50; ++i) co_await db.execute("insert into history default values");
        const auto begun = steady_now();
        co_await db.execute("select pg_sleep(0.01)");
        EXPECT_LT(steady_now() - begun, 50ms);
        log::warning(co_await db.exactly_one<std::string>("select lower('É')"));
      }));
  EXPECT_TRUE(passes(report, "app: logged \"é\""));
}

TEST_F(PostgresHabits, an_administrator_makes_roles_and_lets_policies_apply) {
  const char* schema =
      "grant select on marks to reporting; insert into marks values (1), (2); create policy own on marks using (mark = "
      "1);"
      "alter table marks enable row level security, force row level security";
  const auto count = [](Service& app) -> Task<> {
    log::warning(co_await app.database().exactly_one<std::string>("select count(*) || ' rows' from marks"));
  };
  const auto after = [&](const char* setup) { return replay(system(schema, count, nullptr, setup)); };
  EXPECT_TRUE(breaks(after(""), "the test is valid", "do the same in SystemOptions::postgres_setup"));
  EXPECT_TRUE(breaks(after("create roll reporting"), "the test is valid", "postgres_setup has failed"));
  EXPECT_TRUE(breaks(after("create role reporting"), "", "bypassed the row-level security of marks"));
  EXPECT_TRUE(passes(after("create role reporting; alter role simulated nosuperuser"), "app: logged \"1 rows\""));
}

sim::System system_with_redis(const std::function<Task<>(redis::Client)>& act) {
  return system_that([act](Service& app) { return act(redis::Client::make({.url = app.redis()}).value()); }, nullptr,
                     {}, {.environment = {{"SKERRY_REDIS", "redis://cache.example"}}});
}

TEST(RedisHabits, a_command_times_out_behind_another_of_its_pipeline) {
  const sim::System system = system_with_redis([](redis::Client client) -> Task<> {
    std::vector commands{redis::Command("SET", "a", 1), redis::Command("BLPOP", "nothing", 1)};
    co_await client.pipeline(std::move(commands));
    co_await client.call("spop", "nothing");
  });
  const sim::Report report = replay(system);
  EXPECT_TRUE(passes(report, "note: status 204"));
  EXPECT_TRUE(breaks(report, "", "command spop, whose answers a replay does not repeat"));
}

TEST(RedisHabits, an_expiry_is_announced_in_simulated_time) {
  const sim::System system = system_with_redis([](redis::Client client) -> Task<> {
    redis::SubscribeOptions options{.channels = {"__keyevent@0__:expired"}};
    redis::Subscription expiries = co_await client.subscribe(std::move(options));
    const auto begun = steady_now();
    co_await client.set("brief", "1", 2s);
    const redis::Message message = co_await expiries.next();
    log::warning(fmt::format("{} after {} s", message.payload, (steady_now() - begun) / 1s));
    co_await client.set("busy", "1", 200ms);
    for (int i = 0; i < 25; ++i, co_await sleep(20ms)) co_await client.get("other");
    const redis::Message second = co_await with_timeout(10ms, expiries.next());
    log::warning(second.payload + " under traffic");
  });
  const sim::Report report = replay(system);
  EXPECT_TRUE(passes(report, "app: logged \"brief after 2 s\""));
  EXPECT_TRUE(passes(report, "app: logged \"busy under traffic\""));
  EXPECT_EQ(replay(system).trace_hash, report.trace_hash);
}

}  // namespace
}  // namespace skerry::platform::simulator
