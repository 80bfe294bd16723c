// SPDX-License-Identifier: Apache-2.0
//
// The parts of a service work in a simulated system, and the faults do to them what they say.
#include "tests/support/long_form.h"

#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/blocking.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/disk/posix_disk.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/queue/queue.h"
#include "skerry/schedule/job.h"
#include "skerry/service/compute.h"
#include "skerry/service/shards.h"

namespace skerry::platform::simulator {
namespace {

std::set<std::string> notes_after(const sim::System& system, std::string_view fault, std::string_view ending) {
  std::set<std::string> notes;
  for (int seed = 1; seed <= 12; ++seed) {
    const sim::Report report = replay(system, fmt::format("{},{}", seed, fault));
    EXPECT_TRUE(passes(report));
    for (const auto& [state, runs] : report.reached) {
      if (state.starts_with("note: ") && state.ends_with(ending)) notes.insert(state.substr(6));
    }
  }
  return notes;
}

TEST(Services, a_power_cut_may_lose_a_commit_only_before_its_sync) {
  using Notes = std::set<std::string>;
  const sim::System system = system_that(add_mark);
  EXPECT_EQ(notes_after(system, "power-cut:app:sync/marks:1:10", "marks"), (Notes{"0 marks", "1 marks"}));
  EXPECT_EQ(notes_after(system, "power-cut:app:commit/marks:1:10", "marks"), Notes{"1 marks"});
}

TEST(Services, a_killed_instance_neither_answers_nor_cleans_up) {
  bool has_cleaned_up = false;
  sim::System system = system_that([&](Service& app) -> Task<> {
    const Defer clean_up([&] { has_cleaned_up = true; });
    co_await add_mark(app);
  });
  system.eventually("nothing ran", [&](World&) { EXPECT_FALSE(has_cleaned_up); });
  EXPECT_TRUE(passes(replay(system, "1,crash:app:commit/marks:1:10"), "note: status 503"));
  EXPECT_TRUE(breaks(replay(system, "1,restart:app:commit/marks:1:10"), "nothing ran", "status 204"));
}

TEST(Services, files_in_the_data_directory_are_on_the_simulated_disk) {
  const sim::SetUp count_starts = [](Service& app) {
    if (!disk::PosixDisk().create(app.data_directory() / "started")) app.on_start([&app] { return add_mark(app); });
  };
  const sim::System system = system_that(add_mark, count_starts);
  EXPECT_TRUE(passes(replay(system), "note: 1 marks"));
  EXPECT_TRUE(passes(replay(system, "1,crash:app:time:100:10"), "note: 2 marks"));
}

TEST(Services, faults_that_hold_an_answer_back_time_the_caller_out) {
  const sim::System system = system_that(add_mark, nullptr, {.call_timeout = 1s});
  for (const char* kind : {"pause", "partition", "delay"}) {
    EXPECT_TRUE(passes(replay(system, fmt::format("1,{}:app:commit/marks:1:2000", kind)), "note: status 504"));
    EXPECT_TRUE(passes(replay(system, fmt::format("1,{}:app:commit/marks:1:500", kind)), "note: status 204"));
  }
  EXPECT_TRUE(passes(replay(system, "1,reset:app:commit/marks:1:0"), "note: status 503"));
}

TEST(Services, a_skewed_clock_and_a_slow_disk_reach_sql) {
  const sim::System system = system_that([](Service& app) -> Task<> {
    const char* now = "select cast(strftime('%s', 'now') as integer)";
    const auto before = co_await app.database().exactly_one<std::int64_t>(now);
    for (int i = 0; i < 40; ++i) co_await add_mark(app);
    if (co_await app.database().exactly_one<std::int64_t>(now) - before > 3) co_await Error::invalid_argument("late");
  });
  EXPECT_TRUE(passes(replay(system), "note: status 204"));
  EXPECT_TRUE(passes(replay(system, "1,clock-skew:app:commit/marks:1:9000"), "note: status 400"));
  EXPECT_TRUE(passes(replay(system, "1,slow-disk:app:commit/marks:1:9000"), "note: status 400"));
}

TEST(Services, configuration_arrives_and_outlasts_an_outage_of_the_registry) {
  sim::System system = system_that(add_mark, [](Service& app) {
    app.on_start([&app, config = app.config<Ping>()]() -> Task<> {
      co_await app.database().execute("insert into marks values (?)", config.get()->number);
    });
  });
  system.prepare(
      [](World& world) { return world.configure({.group = "default", .data_id = "app"}, R"({"number":7})"); });
  system.eventually("it started with its copy", [](World& world) {
    EXPECT_EQ(world.query<int>("app", "select mark from marks"), (std::vector{0, 1, 7}));
  });
  EXPECT_TRUE(passes(replay(system, "1,crash:_registry:time:100:60000,crash:app:time:200:10")));
}

TEST(Services, callers_stop_probing_an_instance_that_a_restart_has_replaced) {
  int probes = 0;
  sim::System system = system_that(add_mark, [&](Service& app) {
    app.routes().use([&](http::Request&& request, http::Next next) {
      probes += request.path() == "/health" ? 1 : 0;
      return next(std::move(request));
    });
  });
  system.users(1, [&](World& world, int) -> Task<> {
    co_await sleep(30s);
    probes = 0;
    co_await world.get("http://app/health");
    co_await sleep(10s);
    EXPECT_EQ(probes, 1);
  });
  EXPECT_TRUE(passes(replay(system, "1,crash:app:time:1000:10")));
}

TEST(Services, reach_their_own_port_on_loopback) {
  const auto call = [](Service& app) -> Task<> { co_await app.http_client().get("http://127.0.0.1:8080/ready"); };
  EXPECT_TRUE(passes(replay(system_that(call)), "note: status 204"));
}

void set_up_workers(Service& app) {
  sql::Database& db =
      app.database({"create table asked (n primary key); create table done (n primary key); create table ticks (at)"});
  const auto tasks = app.queue<Ping>("tasks", {.database = &db});
  app.post("/tasks", [&db, tasks](http::FromJson<Ping> task) -> Task<> {
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("insert into asked values (?)", task->number);
      co_await tasks.push(tx, *task);
    });
  });
  app.work(tasks,
           [&db](Ping task) -> Task<> { co_await db.execute("insert or ignore into done values (?)", task.number); });
  app.schedule("tick", 1s, [&db](schedule::Run) -> Task<> { co_await db.execute("insert into ticks values (1)"); });
}

TEST(Services, queues_and_jobs_of_two_instances_survive_bad_days) {
  sim::System system({.gateway = "routes: [{path_prefix: /tasks, service: app}]"});
  system.service("app", set_up_workers, {.instances = 2, .workers = 2});
  std::optional<std::int64_t> ticks_at_rest;
  system.prepare([](World& world) -> Task<> {
    const http::Response response = co_await world.post("/tasks", to_json(Ping{-1}));
    EXPECT_EQ(response.status, 204);
  });
  system.users(8, [](World& world, int user) -> Task<> { co_await world.post("/tasks", to_json(Ping{user})); });
  system.eventually("each task is done", [](World& world) {
    EXPECT_EQ(world.query<int>("app", "select n from done order by n"),
              world.query<int>("app", "select n from asked order by n"));
  });
  system.eventually("the job goes on", [&](World& world) {
    const std::int64_t ticks = world.number("app", "select count(*) from ticks");
    if (!ticks_at_rest) ticks_at_rest = ticks;
    EXPECT_GT(ticks, *ticks_at_rest);
  });
  sim::explore(system, {.seeds = skerry::testing::seeds_out_of(60)});
}

void set_up_shard(Service& app) {
  using skerry::testing::EchoService;
  sql::Database& db = app.database({"create table terms (token)"});
  const auto one = app.resource<int>("one", [slot = app.slot()] { return static_cast<int>(slot.count) - 2; });
  const auto same = app.pool("cpu").batcher<int, int>({}, [](std::vector<int> all) { return all; });
  const auto shards = app.shards<EchoService>("app");
  app.serve<EchoService>(std::make_shared<skerry::testing::EchoImplementation>());
  app.lead("terms", [&db](std::int64_t token) -> Task<> {
    (void)co_await db.execute("insert into terms values (?)", token).result();
  });
  app.post("/count", [=]() -> Task<Ping> {
    const auto found = co_await shards.gather({.allow_partial = true}, [](EchoService& slot) { return slot.Echo({}); });
    co_return Ping{co_await same(*one.get() * static_cast<int>(found.answers.size()))};
  });
}

TEST(Services, slots_leaders_pools_and_resources_survive_bad_days_and_repeat_themselves) {
  sim::System system({.gateway = "routes: [{path: /count, service: app}]"});
  system.service("app", set_up_shard, {.instances = 3, .environment = {{"SKERRY_SLOTS", "3"}}, .workers = 2});
  system.users(8, [](World& world, int) -> Task<> {
    const http::Response response = co_await world.post("/count");
    world.note(fmt::format("{} at {}", response.status, steady_now().time_since_epoch().count()));
  });
  system.eventually("all slots answer", [](World& world) -> Task<> {
    const http::Response response = co_await world.post("/count");
    EXPECT_EQ(response.body.bytes(), to_json(Ping{3}));
  });
  system.always("each term has one leader", [](World& world) {
    EXPECT_EQ(world.number("app", "select count(*) - count(distinct token) from terms"), 0);
  });
  sim::explore(system, {.seeds = skerry::testing::seeds_out_of(30)});
  EXPECT_EQ(replay(system, "7,crash:app:time:100:10").reached, replay(system, "7,crash:app:time:100:10").reached);
}

TEST(Services, a_release_replaces_one_instance_at_a_time_and_fails_no_request) {
  const auto version = [](int number) {
    return [number](Service& app) { app.get("/version", [number]() -> Task<Ping> { co_return Ping{number}; }); };
  };
  sim::System system({.arrival_interval = 0ms});
  system.service("app", version(1), {.instances = 2});
  system.release("app", version(2));
  system.users(1, [](World& world, int) -> Task<> {
    std::string seen;
    for (int i = 0; i < 200; ++i) {
      const http::Response response = co_await world.get("http://app/version");
      EXPECT_EQ(response.status, 200);
      seen += std::to_string((co_await parse_json<Ping>(response.body.bytes())).number);
      co_await sleep(20ms);
    }
    EXPECT_TRUE(seen.starts_with("111") && seen.contains("21")) << seen;
    world.note(seen.substr(190));
  });
  EXPECT_TRUE(passes(replay(system, "1,release:app:time:200:500"), "note: 2222222222"));
  for (const int at : {600, 1'000, 2'000})
    EXPECT_TRUE(passes(replay(system, fmt::format("1,release:app:time:200:500,rollback:app:time:{}:500", at)),
                       "note: 1111111111"));
}

TEST(Services, the_pauses_of_a_release_do_not_count_as_time_to_settle) {
  sim::System system({.settle_timeout = 10s});
  const sim::SetUp set_up = [](Service&) {};
  system.service("app", set_up, {.instances = 2});
  system.release("app", set_up);
  system.users(1, [](World&, int) -> Task<> { co_return; });
  EXPECT_TRUE(passes(replay(system, "1,release:app:time:1:20000"), "fault: release"));
}

TEST(Services, a_job_that_a_crash_cuts_short_is_repeated_before_the_rules_are_checked) {
  const sim::SetUp tick = [](Service& app) {
    app.schedule("tick", 2s, {.lease_timeout = 15s}, [&app](schedule::Run run) -> Task<> {
      co_await app.database().execute("insert into marks values (?)", run.id);
    });
  };
  sim::System system = system_that([](Service&) -> Task<> { co_await sleep(3s); }, tick);
  system.eventually("once", [](World& world) {
    EXPECT_EQ(world.number("app", "select count(*) - count(distinct mark) from marks"), 0);
  });
  EXPECT_TRUE(passes(replay(system)));
  EXPECT_TRUE(breaks(replay(system, "1,crash:app:commit/marks:1:10"), "once", "was killed"));
}

TEST(Services, a_fault_that_finds_its_service_down_is_reported) {
  const sim::Report report = replay(system_that(add_mark), "1,crash:app:time:100:900,clock-skew:app:time:500:10");
  EXPECT_TRUE(report.text.contains("never struck")) << report.text;
}

// Both instances publish every three seconds. From the second `from` on, the reader must get events all the time.
sim::System system_with_two_relays(std::chrono::seconds from) {
  sim::System system({.max_lag = 10s});
  const sim::SetUp set_up = [](Service& app) {
    app.database({kMarks});
    app.events();
    app.background("pings", [&app]() -> Task<> {
      for (;;) {
        co_await sleep(3s);
        co_await app.database().transaction(
            [&](sql::Transaction& tx) { return app.publish(tx, "pings", Ping{}, random_id()); });
      }
    });
  };
  system.service("app", set_up, {.instances = 2});
  system.service("reader", [](Service& app) {
    app.database({kMarks});
    app.subscribe<Ping>("pings", [&app](Ping) { return add_mark(app); });
  });
  system.users(1, [from](World& world, int) -> Task<> {
    co_await sleep(from);
    for (int i = 0; i < 8; ++i) {
      const std::int64_t before = world.number("reader", "select count(*) from marks");
      co_await sleep(10s);
      EXPECT_GT(world.number("reader", "select count(*) from marks"), before);
    }
  });
  return system;
}

TEST(Services, an_instance_that_is_cut_off_leaves_the_outbox_to_the_others) {
  EXPECT_TRUE(
      passes(replay(system_with_two_relays(65s), "1,partition:app:publish/pings:1:150000"), "fault: partition"));
}

TEST(Services, the_search_for_moved_keys_holds_no_event_up_for_good) {
  sim::System system = system_that(
      [](Service& app) {
        return app.database().transaction([&app](sql::Transaction& tx) -> Task<> {
          for (int key = 0; key < 5; ++key) co_await app.publish(tx, "pings", Ping{}, std::to_string(key));
        });
      },
      [](Service& app) { app.subscribe<Ping>("pings", [&app](Ping) { return add_mark(app); }); });
  system.service("stateless", [](Service& app) { app.subscribe<Ping>("pings", [](Ping) -> Task<> { co_return; }); },
                 {.instances = 2});
  EXPECT_TRUE(passes(replay(system), "note: 5 marks"));
  EXPECT_TRUE(passes(replay(system, "1,partition:stateless:time:50:15000"), "note: 5 marks"));
}

TEST(Services, relays_that_have_all_stepped_back_resume_with_the_broker) {
  EXPECT_TRUE(passes(replay(system_with_two_relays(150s), "1,crash:_broker:time:1:150000"),
                     "app: logged \"the outbox relay cannot reach Kafka; leaving its events to the other instances\""));
}

}  // namespace
}  // namespace skerry::platform::simulator
