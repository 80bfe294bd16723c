// SPDX-License-Identifier: Apache-2.0
//
// A service that deploys on a server meets that server's behaviour: on SQLite, on a real PostgreSQL, and on Redis.
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/scope.h"
#include "skerry/async/timeout.h"
#include "skerry/cache/cache.h"
#include "skerry/redis/client.h"
#include "skerry/schedule/job.h"

namespace skerry::platform::simulator {
namespace {

constexpr const char* kProduction = "postgres://shop:secret@db.example/shop";

class OnServer : public ::testing::TestWithParam<const char*> {
 protected:
  static sim::System system(const std::function<Task<>(Service&)>& act) {
    sim::System made({.arrival_interval = 0ms, .settle_timeout = 30s});
    const sim::SetUp set_up = [act](Service& app) {
      app.database_options().postgres.replica_url = GetParam();
      app.database({kMarks});
      app.post("/act", [&app, act] { return act(app); });
    };
    made.service("app", set_up, deployed_on(GetParam()));
    made.users(1, [](World& world, int) -> Task<> {
      const http::Response response = co_await world.post("http://app/act");
      co_await sleep(1s);
      world.note(fmt::format("{}, {} marks", response.status, world.number("app", "select count(*) from marks")));
    });
    return made;
  }
};

Task<> add_mark_in_transaction(Service& app) {
  int runs = 0;
  bool is_told = false;
  const Result<> done = co_await app.database()
                            .transaction([&](sql::Transaction& tx) -> Task<> {
                              ++runs;
                              tx.on_commit([&] { is_told = true; });
                              co_await tx.execute("insert into marks values (1)");
                            })
                            .result();
  log::warning(fmt::format("{} after {}, told {}", done ? "OK" : code_name(done.error().code()), runs, is_told));
}

TEST_P(OnServer, a_body_runs_again_and_a_commit_is_unknown) {
  for (const auto& [fault, seen, marks] :
       {std::tuple("conflict", "OK after 2, told true", 1), std::tuple("slow-commit", "OK after 1, told true", 1),
        std::tuple("lost-commit", "UNKNOWN after 1, told false", 0),
        std::tuple("unknown-commit", "UNKNOWN after 1, told false", 1)}) {
    const sim::Report report =
        replay(system(add_mark_in_transaction), fmt::format("1,{}:app:committing/marks:1:900", fault));
    EXPECT_TRUE(passes(report, fmt::format("app: logged \"{}\"", seen))) << fault;
    EXPECT_TRUE(passes(report, fmt::format("note: 204, {} marks", marks))) << fault;
  }
  EXPECT_TRUE(passes(replay(system(add_mark), "1,unknown-commit:app:committing/marks:1:0"), "note: 500, 1 marks"));
  EXPECT_TRUE(passes(replay(system(add_mark), "1,lost-commit:app:committing/marks:1:0"), "note: 500, 0 marks"));
}

TEST_P(OnServer, an_error_ends_its_transaction_unless_it_is_in_a_savepoint) {
  const auto going_on = [](bool in_savepoint) {
    return system([in_savepoint](Service& app) -> Task<> {
      co_await app.database().execute("create unique index once on marks (mark)");
      co_await app.database().transaction([&](sql::Transaction& tx) -> Task<> {
        const char* add = "insert into marks values (1)";
        co_await tx.execute(add);
        if (in_savepoint) {
          (void)co_await tx.savepoint([&]() -> Task<> { co_await tx.execute(add); }).result();
        } else {
          (void)co_await tx.execute(add).result();
        }
      });
    });
  };
  EXPECT_TRUE(passes(replay(going_on(false)), "note: 409, 0 marks"));
  EXPECT_TRUE(passes(replay(going_on(true)), "note: 204, 1 marks"));
}

TEST_P(OnServer, a_replica_lags_and_catches_up) {
  const sim::System reading = system([](Service& app) -> Task<> {
    sql::Database& replica = app.database().replica();
    const char* count = "select count(*) from marks";
    co_await add_mark(app);
    const int first = co_await replica.exactly_one<int>(count);
    const int second = co_await replica.transaction([&](sql::Transaction& tx) { return tx.exactly_one<int>(count); });
    co_await sleep(2s);
    log::warning(fmt::format("{} {} {}", first, second, co_await replica.exactly_one<int>(count)));
  });
  EXPECT_TRUE(passes(replay(reading), "app: logged \"1 1 1\""));
  EXPECT_TRUE(passes(replay(reading, "1,replica-lag:app:committing/marks:1:1000"), "app: logged \"0 0 1\""));
}

TEST_P(OnServer, the_server_is_away_or_cut_off) {
  const sim::System late = system([](Service& app) -> Task<> {
    co_await sleep(500ms);
    co_await add_mark(app);
  });
  EXPECT_TRUE(passes(replay(late, "1,crash:_database:time:1:3000"), "note: 204, 1 marks"));
  EXPECT_TRUE(passes(replay(late, "1,crash:_database:time:1:20000"), "note: 503, 0 marks"));
  EXPECT_TRUE(passes(replay(late, "1,cut/_database:app:time:1:3000"), "note: 204, 1 marks"));
  const sim::Report cut = replay(late, "1,cut/_database:app:time:1:40000");
  EXPECT_TRUE(passes(cut, "note: 503, 0 marks") || passes(cut, "note: 504, 0 marks") ||
              passes(cut, "note: 500, 0 marks"))
      << cut.text;
}

INSTANTIATE_TEST_SUITE_P(Engines, OnServer, ::testing::Values("mysql://db.example/shop", kProduction),
                         [](const auto& test) { return test.index == 0 ? "mysql" : "postgres"; });

TEST(StandIn, refuses_a_dialect_that_sqlite_lacks_and_says_that_it_stood_in) {
  const auto running = [](const char* url, const char* statement) {
    const auto act = [statement](Service& app) {
      return app.database().transaction([=](sql::Transaction& tx) { return tx.script(statement); });
    };
    return sim::search(system_that(act, nullptr, {}, deployed_on(url)), {.seeds = 0});
  };
  EXPECT_TRUE(breaks(running("mysql://db", "insert into marks values (1) on duplicate key update mark = 2"),
                     "the test is valid", "deploys on MySQL"));
  EXPECT_TRUE(
      breaks(running("mysql://db", "create table t (id serial primary key, n int); insert into t (n) values (1)"),
             "the test is valid", "t.id is serial"));
  EXPECT_TRUE(breaks(running("mysql://db", "insert into marks values (1)"), "", "SQLite stood in for MySQL"));
}

TEST(StandIn, takes_a_replace_and_a_quoted_table_for_a_commit) {
  for (const char* statement : {"replace into marks values (1)", "insert into `marks` values (1)"}) {
    const sim::System system =
        system_that([statement](Service& app) -> Task<> { co_await app.database().execute(statement); }, nullptr, {},
                    deployed_on("mysql://db"));
    EXPECT_TRUE(passes(replay(system, "1,unknown-commit:app:committing/marks:1:0"), "note: status 500")) << statement;
  }
}

class RealPostgres : public ::testing::Test {
 protected:
  static sim::System system(const std::function<Task<>(Service&)>& act, const sim::SetUp& more = nullptr,
                            int instances = 1) {
    return system_that(act, more, {}, deployed_on(kProduction, instances));
  }
};

Task<> lock_both(sql::Database* db, int first, int second) {
  co_await db->transaction({.isolation = sql::Isolation::kReadCommitted}, [&](sql::Transaction& tx) -> Task<> {
    co_await tx.execute("select from marks where mark = ? for update", first);
    co_await sleep(100ms);
    co_await tx.execute("select from marks where mark = ? for update", second);
  });
}

TEST_F(RealPostgres, finds_a_deadlock_itself_in_simulated_time) {
  const sim::Report report = replay(system([](Service& app) -> Task<> {
    sql::Database* db = &app.database();
    co_await db->execute("insert into marks select generate_series(1, 2)");
    const auto begun = steady_now();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go(lock_both, db, 1, 2);
      co_await lock_both(db, 2, 1);
    });
    log::warning(fmt::format("{} retry in {} s", db->stats().retries, (steady_now() - begun) / 1s));
  }));
  EXPECT_TRUE(passes(report, "app: logged \"1 retry in 1 s\""));
  EXPECT_TRUE(passes(report, "app: waited in the database"));
}

TEST_F(RealPostgres, runs_a_transaction_whose_statements_were_prepared_before_the_runs) {
  sim::System made = system([](Service& app) {
    return app.database().transaction(
        [](sql::Transaction& tx) -> Task<> { co_await tx.execute("insert into marks values (1)"); });
  });
  made.prepare([](World& world) -> Task<> {
    for (int i = 0; i < 20; ++i) co_await world.post("http://app/act");
  });
  EXPECT_TRUE(passes(replay(made), "note: 21 marks"));
}

TEST_F(RealPostgres, has_the_simulated_clock_and_its_timeouts) {
  const sim::Report report = replay(system([](Service& app) -> Task<> {
    sql::Database& db = app.database();
    const char* now = "select extract(epoch from clock_timestamp())::bigint - 1767225600";
    const auto before = co_await db.exactly_one<std::int64_t>(now);
    co_await db.execute("select pg_sleep(20)");
    EXPECT_LT(before, 10);
    EXPECT_NEAR(co_await db.exactly_one<double>(now) - static_cast<double>(before), 20, 1);
    const auto slow = co_await with_timeout(1s, db.execute("select pg_sleep(3600)")).result();
    EXPECT_FALSE(slow);
    co_await add_mark(app);
  }));
  EXPECT_TRUE(passes(report, "note: 1 marks"));
}

TEST_F(RealPostgres, takes_the_locks_of_an_instance_that_is_frozen_or_gone) {
  const auto act = [](Service& app) {
    return app.database().transaction({.lock = "one"}, [](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("select from marks");
      co_await tx.execute("insert into marks values (1)");
    });
  };
  for (const char* fault : {"crash", "power-cut", "pause", "partition"}) {
    sim::System made = system(act);
    made.service(
        "other",
        [](Service& app) {
          app.database_options().schema = "app";
          app.post("/act", [&db = app.database()]() -> Task<> {
            co_await db.transaction({.lock = "one"},
                                    [](sql::Transaction& tx) -> Task<> { co_await tx.execute("select 1"); });
          });
        },
        deployed_on(kProduction));
    made.users(1, [](World& world, int) -> Task<> {
      co_await sleep(5s);
      const http::Response response = co_await world.post("http://other/act");
      EXPECT_EQ(response.status, 204);
    });
    EXPECT_TRUE(passes(replay(made, fmt::format("1,{}:app:read/marks:1:60000", fault)))) << fault;
  }
}

TEST_F(RealPostgres, keeps_listeners_and_copies_rows) {
  const sim::SetUp listen = [](Service& app) {
    app.background("listener", [&app]() -> Task<> {
      const auto listener = co_await app.database().listen({"news"});
      for (;;) log::warning("heard " + (co_await listener->next()).payload);
    });
  };
  const auto act = [](Service& app) {
    return app.database().transaction([](sql::Transaction& tx) -> Task<> {
      std::vector<std::vector<sql::Value>> rows(50'000, sql::values(7));
      co_await tx.copy_rows("marks", std::vector<std::string>(1, "mark"), std::move(rows));
      co_await tx.notify("news", "rows");
    });
  };
  const sim::Report report = replay(system(act, listen));
  EXPECT_TRUE(passes(report, "app: logged \"heard rows\""));
  EXPECT_TRUE(passes(report, "note: 50000 marks"));
}

TEST_F(RealPostgres, the_checks_see_invalid_sql_and_a_repeated_effect) {
  const auto invalid = [](Service& app) -> Task<> { co_await app.database().execute("select lost from marks"); };
  EXPECT_TRUE(breaks(replay(system(invalid)), "every statement fits the schema", "lost"));
  const auto twice = [](const char* statement) {
    const sim::SetUp handle = [statement](Service& app) {
      app.subscribe<Ping>("pings", [&app, statement](Ping) -> Task<> { co_await app.database().execute(statement); });
    };
    const auto act = [](Service& app) -> Task<> {
      co_await add_mark(app);
      co_await publish_ping(app);
    };
    return replay(system(act, handle), "1,unknown-commit:app:committing/marks:2:0");
  };
  EXPECT_TRUE(breaks(twice("update marks set mark = mark + 1"), "no event takes effect twice", "mark + 1"));
  EXPECT_TRUE(passes(twice("update marks set mark = 7"), "fault: unknown-commit"));
}

TEST_F(RealPostgres, a_release_migrates_under_the_statements_of_the_old_version) {
  const auto version = [](const char* script) {
    return [script](Service& app) {
      sql::Database& db = script != nullptr ? app.database({kMarks, script}) : app.database({kMarks});
      app.post("/act", [&db]() -> Task<> {
        co_await db.execute("insert into marks (mark) values (1)");
        EXPECT_EQ((co_await db.query<int>("select mark from marks")).front(), 1);
      });
    };
  };
  const auto releasing = [&](const char* script) {
    sim::System made;
    made.service("app", version(nullptr), deployed_on(kProduction, 2));
    made.release("app", version(script));
    const auto post = [](World& world) -> Task<> {
      for (int i = 0; i < 10; ++i, co_await sleep(300ms)) co_await world.post("http://app/act");
    };
    made.prepare(post);
    made.users(1, [post](World& world, int) { return post(world); });
    made.always("ones", [](World& world) { EXPECT_GT(world.number("app", "select count(*) from marks"), 0); });
    return replay(made, "1,release:app:time:1:2000");
  };
  EXPECT_TRUE(passes(releasing("alter table marks alter mark type bigint"), "fault: release"));
  EXPECT_TRUE(breaks(releasing("alter table marks rename mark to sign"), "every statement fits the schema", "mark"));
}

TEST_F(RealPostgres, repeats_its_runs_with_contention_random_values_events_and_jobs) {
  const auto act = [](Service& app) {
    return app.database().transaction([&app](sql::Transaction& tx) -> Task<> {
      const auto id = co_await tx.exactly_one<std::string>(
          "select gen_random_uuid() || ' ' || random() || now() || txid_current()");
      co_await tx.execute("update marks set mark = mark + 1");
      co_await app.publish(tx, "pings", Ping(), id);
    });
  };
  sim::System made = system(
      act,
      [](Service& app) {
        app.subscribe<Ping>(
            "pings", [](Ping, sql::Transaction& tx) -> Task<> { co_await tx.execute("insert into marks values (0)"); });
        app.schedule("tick", 5s,
                     [&app](schedule::Run) -> Task<> { co_await app.database().execute("select * from marks"); });
      },
      2);
  made.users(6, [](World& world, int) -> Task<> { co_await world.post("http://app/act"); });
  const sim::Report first = sim::search(made, {.seeds = 12});
  EXPECT_TRUE(breaks(first, "", "a private PostgreSQL"));
  EXPECT_EQ(sim::search(made, {.seeds = 12, .jobs = 3}).text, first.text);
}

TEST_F(RealPostgres, says_how_to_get_the_programs) {
  ::setenv("SKERRY_POSTGRES_BIN", "/nowhere", 1);  // NOLINT(concurrency-mt-unsafe): the test has one thread
  const sim::Report report = replay(system(add_mark));
  ::unsetenv("SKERRY_POSTGRES_BIN");  // NOLINT(concurrency-mt-unsafe)
  EXPECT_TRUE(breaks(report, "the test is valid", "apt-get install postgresql"));
}

TEST(RealRedis, keeps_the_caches_of_two_instances_coherent_and_expires_in_simulated_time) {
  sim::System system;
  const sim::SetUp set_up = [](Service& app) {
    sql::Database& db = app.database({kMarks});
    const redis::Client client = redis::Client::make({.url = app.redis()}).value();
    const auto counts = cache::Cache<int>::make({.name = "counts", .ttl = 1h, .redis = {.url = app.redis()}}).value();
    app.get("/count", [counts, &db]() -> Task<Ping> {
      co_return Ping{co_await counts.get(0, [&] { return db.exactly_one<int>("select count(*) from marks"); })};
    });
    app.post("/act", [&app, counts]() -> Task<> {
      co_await add_mark(app);
      co_await counts.invalidate(0);
    });
    app.post("/wait", [client]() -> Task<Ping> {
      co_await client.call("SET", "brief", 1, "PX", 1'500);
      co_await client.call("BLPOP", "nothing", 2);
      co_return Ping{static_cast<int>((co_await client.call("EXISTS", "brief")).integer())};
    });
  };
  system.service("app", set_up, {.instances = 2, .environment = {{"SKERRY_REDIS", "redis://cache.example"}}});
  system.prepare([](World& world) -> Task<> { co_await world.get("http://app/count"); });
  system.users(1, [](World& world, int) -> Task<> {
    for (int i = 0; i < 8; ++i) co_await world.get("http://app/count");
    co_await world.post("http://app/act");
    world.note((co_await world.post("http://app/wait")).body.bytes());
  });
  system.eventually("it is fresh", [](World& world) -> Task<> {
    const http::Response response = co_await world.get("http://app/count");
    EXPECT_EQ(response.body.bytes(), to_json(Ping{1}));
  });
  const sim::Report report = replay(system, "1");
  EXPECT_TRUE(passes(report, "note: " + to_json(Ping{0})));
  EXPECT_EQ(replay(system, "1").trace_hash, report.trace_hash);
  EXPECT_TRUE(breaks(replay(system, "1,crash:app:commit/marks:1:10"), "it is fresh", "was killed"));
  EXPECT_TRUE(passes(replay(system, "1,crash:_redis:time:3000:5000"), "fault: crash"));
}

}  // namespace
}  // namespace skerry::platform::simulator
