// SPDX-License-Identifier: Apache-2.0
#include "skerry/testing/test_queue.h"

#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>

#include "skerry/async/crash_report.h"
#include "skerry/cache/cache.h"
#include "skerry/schedule/job.h"
#include "skerry/sql/database.h"

namespace skerry::testing::test_queue_test {

using namespace std::chrono_literals;

struct SendEmail {
  std::string to;
};
BOOST_DESCRIBE_STRUCT(SendEmail, (), (to))

Task<> send(SendEmail email, queue::Attempt attempt) {
  if (email.to == "flaky" && attempt.number == 1) co_await Error::unavailable("the mail server is down");
  if (email.to == "nobody") co_await Error::invalid_argument("no such address");
}

void set_up_mailer(Service& app) {
  sql::Database& db = app.database({"create table users (address text primary key)"});
  auto emails = app.queue<SendEmail>("email", {.database = &db});

  app.post("/users/{address}", [&db, emails](http::Request request) -> Task<http::Response> {
    const SendEmail welcome{.to = request.param("address")};
    co_await db.transaction([&](sql::Transaction& tx) -> Task<> {
      // Queues the task only if the transaction commits. The task waits in the database until the
      // broker has it, so registering works while the broker is down.
      co_await emails.push(tx, welcome);
      co_await tx.execute("insert into users values (?)", welcome.to);
    });
    co_return http::text("registered");
  });
  app.work(emails, send);
}

TEST(TestQueue, shows_the_tasks_of_committed_transactions) {
  skerry::testing::TestService mailer("mailer", set_up_mailer);
  skerry::testing::TestQueue<SendEmail> emails(mailer, "email");
  mailer.post("/users/buyer@example.com");
  EXPECT_EQ(emails.handled().at(0).to, "buyer@example.com");

  EXPECT_EQ(mailer.post("/users/buyer@example.com").status, 409);
  mailer.post("/users/seller@example.com");
  EXPECT_EQ(emails.pushed().size(), 2U);
}

TEST(TestQueue, tells_retried_dead_and_delayed_tasks_apart) {
  TestService mailer("mailer", set_up_mailer);
  TestQueue<SendEmail> emails(mailer, "email");
  emails.push({"flaky"});
  emails.push({"nobody"});
  for (int i = 0; i < 2; ++i) emails.push({"later"}, {.delay = 24h, .unique_key = "reminder"});
  EXPECT_TRUE(emails.dead_tasks().at(0).error.contains("no such address"));
  EXPECT_EQ(to_json(emails.handled(1)), R"([{"to":"flaky"}])");
  EXPECT_EQ(emails.pushed().size(), 3U);
}

TEST(TestQueue, runs_a_delayed_task_when_the_clock_has_moved) {
  TestService mailer("mailer", set_up_mailer);
  TestQueue<SendEmail> emails(mailer, "email");
  emails.push({"later"}, {.delay = 24h});
  mailer.advance_clock(23h);
  EXPECT_TRUE(emails.handled().empty());
  mailer.advance_clock(1h);
  EXPECT_EQ(emails.handled().size(), 1U);
}

Task<> push_in_three_ways(queue::Queue<SendEmail> emails, SendEmail email) {
  co_await emails.push(email, {.delay = 24h});                        // starts later, by up to 30 days
  co_await emails.push(email, {.priority = queue::Priority::kHigh});  // overtakes the backlog
  co_await emails.push(email, {.unique_key = "report-7"});  // adds nothing while a task with that key waits or runs
}

void work_gently(Service& app, const queue::Queue<SendEmail>& emails) {
  const queue::WorkOptions options{
      .concurrency = 4,        // tasks at a time; 16 by default
      .max_attempts = 10,      // 6 by default
      .attempt_timeout = 30s,  // five minutes by default
      .drain_timeout = 10s,    // for running handlers when the service stops; 3 s by default
  };
  app.work(emails, send, options);
}

TEST(TestQueue, pushes_and_works_with_options) {
  TestService mailer("mailer", [](Service& app) {
    const auto emails = app.queue<SendEmail>("email", {.database = &app.database()});
    app.post("/three", [emails] { return push_in_three_ways(emails, {"buyer"}); });
    work_gently(app, emails);
  });
  TestQueue<SendEmail> emails(mailer, "email");
  EXPECT_EQ(mailer.post("/three").status, 204);
  EXPECT_EQ(emails.pushed(3).size(), 3U);
  EXPECT_EQ(emails.handled(2).size(), 2U);
}

TEST(TestQueue, a_move_of_the_clock_waits_for_each_task_and_retry_on_the_way) {
  const auto set_up = [](Service& app) {
    auto emails = app.queue<SendEmail>("email", {.database = &app.database()});
    auto unserved = app.queue<SendEmail>("unserved");
    app.work(emails, [unserved](SendEmail email) -> Task<> {
      co_await unserved.push(email);
      co_await Error::internal("the template is broken");
    });
    app.schedule("digest", 1h,
                 [emails](schedule::Run) -> Task<> { co_await emails.push({"all"}, {.unique_key = "digest"}); });
  };
  TestService mailer("mailer", set_up, {.start_time = "2030-01-01T00:30:00Z"});
  mailer.advance_clock(3h);
  EXPECT_EQ(TestQueue<SendEmail>(mailer, "email").dead_tasks().size(), 3U);
  EXPECT_EQ(TestQueue<SendEmail>(mailer, "unserved").pushed().size(), 18U);
}

Task<> crash() {
  report_crashes();
  std::abort();
  co_return;
}

TEST(TestQueueDeathTest, crash_report_names_the_queue_the_job_or_the_topic) {
  const auto crash_in = [](std::string_view kind) {
    TestService mailer("mailer", [](Service& app) {
      app.work(app.queue<SendEmail>("email"), [](const SendEmail&) { return crash(); });
      app.schedule("digest", "@yearly", [](const schedule::Run&) { return crash(); });
      app.subscribe<SendEmail>("signups", [](const SendEmail&) { return crash(); });
    });
    if (kind == "job") (void)mailer.run_job("digest");
    if (kind == "event") (void)mailer.deliver("signups", SendEmail{"buyer"});
    TestQueue<SendEmail> emails(mailer, "email");
    emails.push({"buyer"});
    emails.handled();
  };
  EXPECT_EXIT(crash_in("task"), ::testing::KilledBySignal(SIGABRT), "  request task email\n");
  EXPECT_EXIT(crash_in("job"), ::testing::KilledBySignal(SIGABRT), "  request job digest\n");
  EXPECT_EXIT(crash_in("event"), ::testing::KilledBySignal(SIGABRT), "  request event signups\n");
}

TEST(TestQueue, refuses_a_wrong_name_or_type) {
  TestService bare("bare", [](Service&) {});
  EXPECT_THROW(TestQueue<int>(bare, "email").pushed(), std::runtime_error);
  TestService pusher("pusher", [](Service& app) { app.queue<SendEmail>("email"); });
  EXPECT_THROW(TestQueue<int>(pusher, "sms").pushed(), std::runtime_error);
  TestQueue<SendEmail> emails(pusher, "email");
  emails.push({"buyer"});
  EXPECT_EQ(emails.pushed().size(), 1U);
  EXPECT_THROW(TestQueue<int>(pusher, "email").pushed(), std::runtime_error);
}

void set_up_counter(Service& app) {
  const auto counts = cache::Cache<int>::make({.name = "counts", .ttl = 1h, .redis = {.url = app.redis()}}).value();
  app.get("/count", [counts, loads = std::make_shared<int>()](http::Request) -> Task<http::Response> {
    const int count = co_await counts.get("key", [&]() -> Task<int> { co_return ++*loads; });
    co_return http::text(std::to_string(count));
  });
}

TEST(TestServiceCache, lives_in_memory) {
  TestService counter("counter", set_up_counter);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(counter.get("/count").body.bytes(), "1");
}

}  // namespace skerry::testing::test_queue_test
