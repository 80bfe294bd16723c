// SPDX-License-Identifier: Apache-2.0
//
// Transactions and unique keys, with the tasks in memory. tests/conformance/amqp has them on real brokers.
#include <gtest/gtest.h>

#include "skerry/async/race.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/queue/internal/memory_broker.h"
#include "skerry/queue/outbox/task_relay.h"
#include "skerry/queue/queue.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/telemetry/ambient.h"
#include "skerry/testing/eventually.h"

namespace skerry::queue::internal::outbox_test {

using namespace std::chrono_literals;
using skerry::testing::eventually;
using Bodies = std::vector<std::string>;

// Hangs on the task 1 and refuses the task 2 until it is repaired.
class FaultyStorage final : public Storage {
 public:
  FaultyStorage() : Storage("numbers") {}
  std::string_view system() const override { return "faulty"; }
  std::unique_ptr<Subscription> subscribe(const WorkOptions&) override { return nullptr; }
  Task<> sweep_dead(std::size_t, Visitor) override { co_return; }
  Task<> put(Lane, Envelope task) override {
    if (task.body == "1") co_await repaired.wait();
    if (task.body == "2" && !repaired.is_set()) co_await Error::unavailable("refused");
    stored.push_back(std::move(task));
  }

  Event repaired;
  std::vector<Envelope> stored;
};

class QueueOutbox : public ::testing::Test {
 protected:
  void run(std::function<Task<>(Queue<int>)> body) {
    const Result<> ran = Runtime({.workers = 2}).run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(logged.telemetry());
      const auto database = co_await databases.open("tasks");
      options.database = db = database.get();
      const Queue<int> numbers(broker, "numbers", options);
      co_await numbers.open();
      co_await with_timeout(100s, body(numbers));
    });
    EXPECT_TRUE(ran) << ran.error().to_string();
  }
  Task<std::string> commit(Queue<int> numbers, int task, PushOptions push = {}) {
    co_return co_await db->transaction([&](sql::Transaction& tx) { return numbers.push(tx, task, push); });
  }
  Task<> until_rows(std::string table, int count) {
    co_await eventually([&]() -> Task<bool> {
      const auto rows = co_await db->one<int>("select count(*) from skerry_task_" + table);
      co_return rows == count;
    });
  }
  static Task<> expect_refusal(Task<std::string> push, std::string text) {
    const Result<std::string> id = co_await push.result();
    EXPECT_TRUE(!id && id.error().message().contains(text)) << text;
  }

  sql::CapturedLog logged;
  sql::TestDatabases databases;
  sql::Database* db = nullptr;
  QueueOptions options;
  const std::shared_ptr<MemoryBroker> broker = std::make_shared<MemoryBroker>();
  const PushOptions keyed{.unique_key = "key"};
};

TEST_F(QueueOutbox, a_rollback_leaves_neither_the_task_nor_its_key) {
  run([&](Queue<int> numbers) -> Task<> {
    const auto rolled_back = co_await db
                                 ->transaction([&](sql::Transaction& tx) -> Task<> {
                                   co_await numbers.push(tx, 1, keyed);
                                   co_await Error::not_found("no order");
                                 })
                                 .result();
    EXPECT_EQ(rolled_back.error().code(), Code::kNotFound);
    co_await commit(numbers, 2, keyed);
    co_await race(numbers.relay(), until_rows("outbox", 0));
    EXPECT_EQ(broker->pushed("numbers"), Bodies{"2"});
  });
}

TEST_F(QueueOutbox, several_relays_send_each_task_once_and_leave_other_queues_alone) {
  run([&](Queue<int> numbers) -> Task<> {
    const Queue<int> other(broker, "other", options);
    co_await other.push(7, keyed);
    co_await numbers.push(7, keyed);
    co_await db->transaction([&](sql::Transaction& tx) -> Task<> {
      for (int i = 0; i < 300; ++i) co_await numbers.push(tx, i);
    });
    const auto second_database = co_await databases.open("tasks");
    const Queue<int> second(broker, "numbers", {.database = second_database.get()});
    co_await race(numbers.relay(), second.relay(), until_rows("outbox", 1));
    EXPECT_EQ(broker->pushed("numbers").size(), 301U);
  });
}

TEST_F(QueueOutbox, a_claim_from_before_the_clock_was_set_back_ends_and_its_task_has_an_age) {
  run([&](Queue<int> numbers) -> Task<> {
    co_await commit(numbers, 1);
    co_await db->execute("update skerry_task_outbox set hidden_until = created_at + 7200000");
    co_await db->execute("update skerry_task_outbox set created_at = hidden_until");
    TaskOutbox outbox("numbers", options);
    EXPECT_GT((co_await outbox.measure()).oldest_age, 1h);
    co_await outbox.shorten_claims(0ms);
    co_await race(numbers.relay(), until_rows("outbox", 0));
  });
}

TEST_F(QueueOutbox, a_renamed_queue_gets_the_tasks_and_keys_of_a_name_that_is_refused) {
  run([&](Queue<int>) -> Task<> {
    Envelope sent{.id = "sent", .body = "1"};
    Envelope unsent{.id = "unsent", .body = "2", .unique_key = "key"};
    const std::unique_ptr<Storage> former = broker->storage("email.high", options);
    co_await former->add(std::move(sent));
    TaskOutbox former_outbox("email.high", options);
    co_await former_outbox.add_alone(std::move(unsent), 1h);
    const Queue<int> refused(broker, "email.high", options);
    co_await expect_refusal(refused.push(0), "renamed_from");

    options.renamed_from = "email.high";
    const Queue<int> renamed(broker, "email-high", options);
    EXPECT_EQ(co_await renamed.push(3, keyed), "unsent");
    const Queue<int>::Handler handler([](int) -> Task<> { co_return; });
    co_await race(renamed.relay(), renamed.work(handler),
                  eventually([&] { return broker->handled("email-high").size() == 2; }));
    co_await until_rows("keys", 0);
  });
}

TEST_F(QueueOutbox, a_relay_shows_the_age_of_tasks_under_a_name_that_has_no_relay) {
  run([&](Queue<int> numbers) -> Task<> {
    const Queue<int> former(broker, "digits", options);
    co_await former.push(1, keyed);
    co_await db->execute("update skerry_task_outbox set created_at = created_at - 7200000");
    const telemetry::Gauge age = logged.telemetry().metrics().gauge(
        "skerry_queue_outbox_oldest_seconds", "Age of the oldest task in the outbox", {{"queue", "digits"}});
    co_await race(numbers.relay(), eventually([&] { return age.value() > 3600; }));
  });
}

TEST_F(QueueOutbox, a_task_that_a_dead_relay_has_claimed_is_sent_whole_after_the_claim) {
  run([&](Queue<int>) -> Task<> {
    TaskOutbox outbox("numbers", options);
    const std::string binary("\0\xff", 2);
    const Envelope task{.id = binary,
                        .body = binary,
                        .content_type = "application/protobuf",
                        .priority = Priority::kHigh,
                        .due = current_time() + 1h,
                        .traceparent = "parent",
                        .baggage = "a=b",
                        .unique_key = std::string(1, '\0')};
    co_await outbox.add_alone(task, 1h);
    const auto claimed = co_await outbox.claim(10, 1h);
    EXPECT_EQ(claimed.at(0).task.value(), task);
    const auto again = co_await outbox.claim(10, 1h);
    EXPECT_TRUE(again.empty());
    co_await db->execute("update skerry_task_outbox set hidden_until = hidden_until - 3600000");
    const Queue<int> restarted(broker, "numbers", options);
    co_await race(restarted.relay(), until_rows("outbox", 0));
    EXPECT_EQ(broker->pushed("numbers"), Bodies{binary});
  });
}

TEST_F(QueueOutbox, damaged_hanging_and_refused_rows_are_kept_and_block_no_other) {
  run([&](Queue<int> numbers) -> Task<> {
    for (int i = 0; i < 200; ++i) co_await commit(numbers, i);
    co_await db->execute("update skerry_task_outbox set headers = '{' where position = 1");
    TaskOutbox outbox("numbers", options);
    FaultyStorage storage;
    TaskRelay relay(outbox, storage);
    co_await race(relay.run(), with_scope([&](Scope&) -> Task<> {
                    co_await eventually([&] { return storage.stored.size() == 197; });
                    // As after a jump of the clock, which must not duplicate the tasks that are being sent.
                    co_await eventually([&]() -> Task<bool> {
                      outbox.alarm().wake();
                      const auto claims =
                          co_await db->one<int>("select claims from skerry_task_outbox where position = 2");
                      co_await db->execute("update skerry_task_outbox set hidden_until = 0 where position = 2");
                      co_return claims > 1;
                    });
                    storage.repaired.set();
                    co_await until_rows("outbox", 1);
                  }));
    EXPECT_EQ(storage.stored.size(), 199U);
    EXPECT_TRUE(logged.take().contains("headers are damaged"));
  });
}

TEST_F(QueueOutbox, a_row_that_gets_the_position_of_a_sent_one_after_a_failover_stays) {
  run([&](Queue<int> numbers) -> Task<> {
    for (int i = 0; i < 3; ++i) co_await commit(numbers, i);
    TaskOutbox outbox("numbers", options);
    const auto claimed = co_await outbox.claim(3, 1h);
    co_await db->execute("update skerry_task_outbox set id = body where position = 1");
    co_await db->execute("update skerry_task_outbox set created_at = 1 where position = 2");
    const std::vector sent{&claimed.at(0), &claimed.at(1), &claimed.at(2)};
    co_await outbox.remove(sent);
    const auto left = co_await db->query<int>("select position from skerry_task_outbox order by position");
    EXPECT_EQ(left, (std::vector{1, 2}));
  });
}

TEST_F(QueueOutbox, a_worker_with_another_database_reports_the_key_that_it_cannot_release) {
  run([&](Queue<int> numbers) -> Task<> {
    const std::string id = co_await numbers.push(1, keyed);
    const auto other_database = co_await databases.open("other");
    TaskOutbox own("numbers", options), other("numbers", {.database = other_database.get()});
    co_await other.release_key("key", id);
    EXPECT_TRUE(logged.take().contains("unique key"));
    co_await own.release_key("key", id);
    EXPECT_FALSE(logged.take().contains("unique key"));
  });
}

TEST_F(QueueOutbox, a_relay_sends_what_is_left_when_it_stops) {
  run([&](Queue<int> numbers) -> Task<> {
    co_await race(numbers.relay(),
                  db->transaction([&](sql::Transaction& tx) -> Task<> { co_await numbers.push(tx, 1); }));
    EXPECT_EQ(broker->pushed("numbers"), Bodies{"1"});
  });
}

TEST_F(QueueOutbox, concurrent_pushes_of_a_key_add_one_task_and_get_its_id) {
  run([&](Queue<int> numbers) -> Task<> {
    std::vector<Task<std::string>> pushes;
    for (int i = 0; i < 12; ++i) pushes.push_back(i % 2 == 0 ? commit(numbers, i, keyed) : numbers.push(i, keyed));
    const std::vector<std::string> ids = co_await all(std::move(pushes));
    EXPECT_EQ(std::ranges::count(ids, ids[0]), 12);
    co_await until_rows("outbox", 1);
    EXPECT_TRUE(logged.telemetry().metrics().text().contains("skerry_queue_duplicates_total{queue=\"numbers\"} 11\n"));
  });
}

TEST_F(QueueOutbox, a_key_is_taken_during_all_attempts_and_free_after_death_or_success) {
  run([&](Queue<int> numbers) -> Task<> {
    const Queue<int>::Handler handler([&](int task, Attempt attempt) -> Task<> {
      const std::string holder = co_await numbers.push(9, keyed);
      EXPECT_EQ(holder, attempt.id);
      if (task == 1) co_await Error::internal("broken");
    });
    for (int task = 1; task <= 3; ++task) {
      co_await numbers.push(task, keyed);
      co_await race(numbers.relay(), numbers.work(handler, {.max_attempts = 2, .backoff = {.first = 1ms}}),
                    until_rows("keys", 0));
    }
    EXPECT_EQ(broker->handled("numbers"), (Bodies{"2", "3"}));
  });
}

TEST_F(QueueOutbox, an_expired_key_passes_on_and_its_former_task_cannot_release_it) {
  run([&](Queue<int> numbers) -> Task<> {
    const PushOptions brief{.id = "old", .unique_key = "key", .unique_timeout = 1ms};
    const PushOptions forgotten{.unique_key = "forgotten", .unique_timeout = 1ms};
    const PushOptions delayed{.delay = 1h, .unique_key = "key", .unique_timeout = 1ms};
    co_await numbers.push(0, forgotten);
    co_await numbers.push(1, brief);
    std::string holder = "old";
    while (holder == "old") holder = co_await numbers.push(2, delayed);
    TaskOutbox outbox("numbers", options);
    co_await outbox.release_key("key", "old");
    co_await race(numbers.relay(), until_rows("keys", 1));
    const std::string still = co_await numbers.push(3, keyed);
    EXPECT_EQ(still, holder);
  });
}

using QueueOutboxOnPostgres = QueueOutbox;

TEST_F(QueueOutboxOnPostgres, claims_and_keys_hold_between_instances_whose_clocks_differ) {
  databases.use(sql::Engine::kPostgres);
  run([&](Queue<int>) -> Task<> {
    TaskOutbox behind("numbers", options), ahead("numbers", options);
    const Envelope first{.id = "first", .unique_key = "key"}, second{.id = "second", .unique_key = "key"};
    skerry::internal::SimulatedClock clock{steady_now(), system_now() - 48h};
    const Defer restore(
        [real = skerry::internal::set_thread_clock(&clock)] { skerry::internal::set_thread_clock(real); });
    co_await behind.add_alone(first, 1h);
    const auto claimed = co_await behind.claim(10, 1h);
    clock.system += 96h;
    skerry::internal::RetentionClock expiry;
    co_await ahead.remove_expired_keys(expiry);
    const std::string holder = co_await ahead.add_alone(second, 1h);
    EXPECT_EQ(holder, "first");
    const auto stolen = co_await ahead.claim(10, 1h);
    EXPECT_TRUE(stolen.empty());
    const TaskOutbox::Backlog backlog = co_await ahead.measure();
    EXPECT_LT(backlog.oldest_age, 1h);
    const std::vector positions{claimed.at(0).position};
    co_await ahead.hide(positions, -1h);
    clock.system -= 96h;
    const auto expired = co_await behind.claim(10, 1h);
    EXPECT_EQ(expired.size(), 1U);
  });
}

TEST_F(QueueOutbox, misuse_and_a_full_outbox_are_reported) {
  options.max_outbox_tasks = 1;
  run([&](Queue<int> numbers) -> Task<> {
    const Queue<int> plain(broker, "plain"), unopened(broker, "unopened", options);
    const PushOptions binary{.unique_key = "\xff"}, timeless{.unique_timeout = 0ms};
    co_await expect_refusal(commit(plain, 1), "needs a database");
    co_await expect_refusal(plain.push(1, keyed), "needs a database");
    co_await expect_refusal(commit(unopened, 1), "open()");
    co_await expect_refusal(numbers.push(1, binary), "UTF-8");
    co_await expect_refusal(numbers.push(1, timeless), "unique_timeout");
    TaskOutbox outbox("numbers", options);
    const Envelope task;
    co_await outbox.add_alone(task, 1h);
    co_await outbox.measure();
    co_await expect_refusal(outbox.add_alone(task, 1h), "max_outbox_tasks");
    co_await race(numbers.relay(), until_rows("outbox", 0));
    co_await outbox.measure();
    co_await outbox.add_alone(task, 1h);
  });
}

}  // namespace skerry::queue::internal::outbox_test
