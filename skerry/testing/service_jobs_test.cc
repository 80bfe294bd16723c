// SPDX-License-Identifier: Apache-2.0
//
// Service::schedule, and the clock of TestService.
#include <gtest/gtest.h>

#include "skerry/auth/jwt.h"
#include "skerry/base/clock.h"
#include "skerry/cache/cache.h"
#include "skerry/schedule/job.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/testing/test_service.h"

namespace skerry::testing {
namespace {

using namespace std::chrono_literals;
using RunIds = std::vector<std::string>;

struct Reminded {
  int about = 0;
};
BOOST_DESCRIBE_STRUCT(Reminded, (), (about))

void set_up_news(Service& app) {
  sql::Database& db = app.database({"create table digests (id text primary key)"});
  app.schedule("digest", "0 7 * * MON", {.zone = "Asia/Shanghai"}, [&db](schedule::Run run) -> Task<> {
    co_await db.execute("insert into digests (id) values (?) on conflict do nothing", run.id);
  });
}

RunIds digests_of(TestService& news) {
  return news.run([&] { return news.app().database().query<std::string>("select id from digests order by id"); })
      .value();
}

Task<> refresh_rates(schedule::Run) { co_await Error::not_found("no rates"); }

class ServiceJobs : public ::testing::Test {
 protected:
  TestService start(const std::function<void(Service&)>& set_up, std::string time = "2030-01-01T00:00:00Z") {
    const auto on_engine = [&](Service& app) {
      app.database_options() = databases_.options("news");
      set_up(app);
    };
    return {"news", on_engine, {.start_time = std::move(time)}};
  }

  sql::TestDatabases databases_;
};

TEST(News, sends_a_digest_every_monday) {
  TestService news("news", set_up_news, {.start_time = "2030-01-01T12:00:00+08:00"});
  news.advance_clock(std::chrono::weeks(2));
  EXPECT_EQ(digests_of(news), RunIds({"2030-01-06T23:00:00Z", "2030-01-13T23:00:00Z"}));
}

void set_up_daily_news(Service& app) {
  sql::Database& db = app.database({"create table digests (id text primary key)"});
  const schedule::Options every_run_counts{
      // By default, a run is skipped while an earlier one has not ended.
      .overlap = schedule::Overlap::kWait,
      // By default, only the latest starts of the runs that were due while the service was down.
      .missed = schedule::Missed::kRunAll,
      // By default, a failed run is not retried.
      .retry = {.attempts = 4, .backoff = {.first = 1min, .max = 10min}},
  };
  app.schedule("digest", "@daily", every_run_counts, [&db](schedule::Run run) -> Task<> {
    co_await db.execute("insert into digests (id) values (?) on conflict do nothing", run.id);
  });
}

TEST(News, makes_up_for_an_outage) {
  TestService news("news", set_up_daily_news, {.start_time = "2030-01-01T12:00:00Z"});
  news.jump_clock(std::chrono::days(3));  // as if the service had been down
  EXPECT_EQ(digests_of(news).size(), 3U);
}

TEST_F(ServiceJobs, advancing_runs_every_moment_and_jumping_misses_some) {
  TestService news = start(set_up_news);
  news.advance_clock(std::chrono::days(5) + 22h);
  EXPECT_EQ(digests_of(news), RunIds());
  news.advance_clock(std::chrono::weeks(1) + 1h);
  news.jump_clock(std::chrono::weeks(2));
  EXPECT_EQ(digests_of(news), RunIds({"2030-01-06T23:00:00Z", "2030-01-13T23:00:00Z", "2030-01-27T23:00:00Z"}));
  const auto history = news.run(
      [&] { return call_handler(news.app().admin_routes().handler(), make_request("GET", "/debug/jobs/digest")); });
  EXPECT_TRUE(history.value().body.bytes().contains(news.wait_for_span("job digest").context.trace_id.to_hex()));
}

TEST_F(ServiceJobs, a_restart_makes_up_for_a_missed_run) {
  start(set_up_news);
  TestService news = start(set_up_news, "2030-01-09T00:00:00Z");
  news.advance_clock(0s);
  EXPECT_EQ(digests_of(news), RunIds({"2030-01-06T23:00:00Z"}));
}

TEST_F(ServiceJobs, retries_follow_the_clock_and_run_job_returns_the_error) {
  TestService news = start([](Service& app) {
    const RetryPolicy patiently{.attempts = 4, .backoff = {.first = 1min, .max = 10min}};
    app.schedule("rates", 6h, {.attempt_timeout = 30s, .retry = patiently}, refresh_rates);
  });
  news.advance_clock(7h);
  EXPECT_EQ(std::ranges::count(news.spans(), "job rates", &telemetry::SpanData::name), 4);
  EXPECT_EQ(news.run_job("rates").error().message(), "no rates");
  EXPECT_EQ(news.run_job("rate").error().message(), "news has no job \"rate\"; its jobs: rates");
}

TEST_F(ServiceJobs, delayed_events_follow_the_clock) {
  TestService news = start(set_up_news);
  for (const int hours : {1, 3}) {
    ASSERT_TRUE(news.run([&] { return news.app().publish("reminders", Reminded{hours}, "", {.delay = hours * 1h}); }));
  }
  EXPECT_TRUE(news.published("reminders").empty());
  news.advance_clock(2h);
  EXPECT_EQ(news.wait_for_events<Reminded>("reminders", 1).size(), 1U);
}

TEST(InvalidJob, keeps_the_service_from_starting) {
  const std::pair<skerry::internal::JobDefinition, const char*> cases[] = {
      {{"a", "61 * * * *", {}, refresh_rates}, R"(job "a": "61 * * * *": minute: )"},
      {{"a", 1h, {.zone = "Mars"}, refresh_rates}, "unknown time zone"},
      {{"a/b", 1h, {}, refresh_rates}, "name: "},
      {{"first", 1h, {}, refresh_rates}, "another job has this name"},
      {{"a", 1h, {}, nullptr}, "the handler is empty"},
      {{"a", 1h, {.lease_timeout = 0s}, refresh_rates}, "lease_timeout: "},
      {{"a", 1h, {.retry = {.per_try = 1s}}, refresh_rates}, "set only attempts and backoff"},
      {{"a", 1h, {.retry = {.backoff = {.first = 1min}}}, refresh_rates}, "set both"}};
  for (const auto& [job, part] : cases) {
    try {
      const TestService news("news", [&job](Service& app) {
        app.schedule("first", "@daily", refresh_rates);
        app.schedule(job.name, job.when, job.options, job.handler);
      });
      ADD_FAILURE() << part;
    } catch (const std::runtime_error& error) {
      EXPECT_TRUE(std::string_view(error.what()).contains(part)) << error.what();
    }
  }
}

TEST(TestClock, tokens_and_cached_values_expire) {
  TestService service("empty", [](Service&) {});
  const auth::Key key = auth::Key::generate().value();
  const std::string token = auth::sign_jwt(key, {.subject = "u1"}, {.issuer = "news"}).value();
  const auto numbers = cache::Cache<int>::make({.name = "numbers", .ttl = 1h}).value();
  int loads = 0;
  const auto load = [&] { return numbers.get("key", [&]() -> Task<int> { co_return ++loads; }); };
  for (const bool expired : {false, false, true, true}) {
    EXPECT_EQ(service.run(load).value(), expired ? 2 : 1);
    EXPECT_EQ(auth::verify_jwt(token, {key}, {.issuer = "news"}).has_value(), !expired);
    service.advance_clock(40min);
  }
}

TEST(TestClock, returns_to_the_real_time_after_the_last_service) {
  const auto moved = system_now() + 24h;
  {
    TestService first("first", [](Service&) {});
    TestService("second", [](Service&) {}).advance_clock(24h);
    EXPECT_GE(system_now(), moved);
    EXPECT_THROW(first.advance_clock(-1s), std::runtime_error);
    EXPECT_THROW(first.jump_clock(std::chrono::years(500)), std::runtime_error);
    EXPECT_THROW(TestService("third", [](Service&) {}, {.start_time = "Monday"}), std::runtime_error);
  }
  EXPECT_LT(system_now(), moved);
}

}  // namespace
}  // namespace skerry::testing
