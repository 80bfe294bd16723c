// SPDX-License-Identifier: Apache-2.0
//
// Tests relays in several processes sharing one database, and relays that crash or stall.
#include "skerry/events/outbox/relay.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <fstream>

#include "skerry/async/race.h"
#include "skerry/async/sync.h"
#include "skerry/base/clock.h"
#include "skerry/events/testing/outbox_bench.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/testing/eventually.h"

namespace skerry::events {
namespace {

using skerry::testing::eventually;
using namespace std::chrono_literals;
using std::chrono::milliseconds;
using testing::OutboxUser;
using testing::RecordingKafka;
using Texts = std::vector<std::string>;

class OutboxRelayTest : public testing::OutboxBench {
 protected:
  /// Returns the texts without duplicates, as a subscriber with an inbox sees them.
  static Texts first_occurrences(const Texts& texts) {
    Texts firsts;
    for (const std::string& text : texts) {
      if (std::ranges::find(firsts, text) == firsts.end()) firsts.push_back(text);
    }
    return firsts;
  }
  static Texts numbers(int count) {
    Texts texts;
    for (int i = 0; i < count; ++i) texts.push_back(std::to_string(i));
    return texts;
  }
};

TEST_F(OutboxRelayTest, refused_keys_that_are_always_due_do_not_starve_later_keys) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.max_batch = 1;
    options.first_retry = options.max_retry = 0ms;
    OutboxUser user = co_await join(options);
    RecordingKafka kafka;
    for (const std::string& key : numbers(50)) {
      kafka.refused_keys.insert(key);
      co_await user.publish("refused", key);
    }
    co_await user.publish("sound", "k");
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await eventually([&] { return kafka.records.size() == 1; });
      kafka.refused_keys.clear();
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.records.size(), 51U);
  });
}

TEST_F(OutboxRelayTest, a_refused_key_with_more_rows_than_a_sweep_interval_reads_does_not_starve_later_keys) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.max_batch = 1;
    options.sweep_interval = 1ms;
    options.first_retry = options.max_retry = 1h;
    OutboxUser user = co_await join(options);
    RecordingKafka kafka;
    kafka.refused_keys.insert("refused");
    for (const std::string& text : numbers(200)) co_await user.publish(text, "refused");
    co_await user.publish("sound", "k");
    co_await relaying(user, kafka, [&] { return eventually([&] { return kafka.records.size() == 1; }); });
  });
}

TEST_F(OutboxRelayTest, two_relays_on_one_database_preserve_per_key_order) {
  run([this]() -> Task<> {
    OutboxUser first = co_await join();
    OutboxUser second = co_await join();
    RecordingKafka kafka;
    constexpr int kEvents = 40;
    co_await relaying(first, kafka, [&]() -> Task<> {
      co_await relaying(second, kafka, [&]() -> Task<> {
        for (int i = 0; i < kEvents; ++i) {
          OutboxUser& user = i % 2 == 0 ? first : second;
          co_await user.publish(std::to_string(i), "a");
          co_await user.publish(std::to_string(i), "b");
        }
        co_await until_empty(first);
      });
    });
    // No relay crashed, so there are no duplicates.
    EXPECT_EQ(kafka.texts("a"), numbers(kEvents));
    EXPECT_EQ(kafka.texts("b"), numbers(kEvents));
  });
}

TEST_F(OutboxRelayTest, lease_holder_immediately_relays_commits_of_another_process) {
  run([this]() -> Task<> {
    // The sweep interval and lease are one hour, so only a lease request can get the rows relayed.
    OutboxOptions options = quick_options();
    options.lease = std::chrono::hours(1);
    OutboxUser holder = co_await join(options);
    OutboxUser other = co_await join(options);
    RecordingKafka kafka;
    co_await relaying(holder, kafka, [&]() -> Task<> {
      co_await relaying(other, kafka, [&]() -> Task<> {
        for (int i = 0; i < 30; ++i) {
          co_await holder.publish(std::to_string(i), "h");
          co_await other.publish(std::to_string(i), "o");
        }
        co_await until_empty(holder);
      });
    });
    EXPECT_EQ(kafka.texts("h"), numbers(30));
    EXPECT_EQ(kafka.texts("o"), numbers(30));
  });
}

TEST_F(OutboxRelayTest, takes_over_when_the_holder_of_the_lease_is_gone) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    durable::ShardLeases dead(*user.database, "dead", milliseconds(50));
    const durable::Shards all = durable::all_shards(user.database->engine());
    const auto leases = co_await dead.acquire(all);
    EXPECT_EQ(leases.own, all);
    RecordingKafka kafka;
    co_await user.publish("x", "k");
    co_await relaying(user, kafka, [&] { return until_empty(user); });
    EXPECT_EQ(kafka.texts("k"), (Texts{"x"}));
  });
}

TEST_F(OutboxRelayTest, sends_the_rows_that_follow_lost_ones_even_at_their_positions) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    RecordingKafka kafka;
    kafka.silent = true;
    co_await user.publish("lost", "k");
    co_await user.database->execute("update skerry_outbox set created_at = created_at - 60000");
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await eventually([&] { return kafka.under_way.size() == 1; });
      // As after a failover to a standby that lacks the row.
      constexpr std::array kLosses{"delete from skerry_outbox", "truncate skerry_outbox restart identity",
                                   "truncate skerry_outbox"};
      co_await user.database->execute(kLosses.at(std::to_underlying(user.database->engine())));
      co_await user.publish("new", "k");
      kafka.silent = false;
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.texts("k"), (Texts{"lost", "new"}));
  });
}

TEST_F(OutboxRelayTest, keeps_lease_while_busy) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.lease = milliseconds(20);
    OutboxUser holder = co_await join(options);
    RecordingKafka slow;
    slow.silent = true;
    co_await holder.publish("x", "k");
    co_await relaying(holder, slow, [&]() -> Task<> {
      co_await eventually([&] { return slow.under_way.size() == 1; });
      std::set<std::int64_t> ends;
      while (ends.size() < 4) {
        const auto end = co_await holder.database->one<std::int64_t>(
            "select expires_at from skerry_outbox_lease where owner is not null limit 1");
        if (end) ends.insert(*end);
        co_await yield();
      }
      slow.silent = false;
      co_await until_empty(holder);
    });
    EXPECT_EQ(slow.texts("k"), (Texts{"x"}));
  });
}

TEST_F(OutboxRelayTest, deletes_what_it_has_sent_when_it_stops_and_releases_the_lease_unless_a_send_is_open) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.lease = 1h;
    OutboxUser user = co_await join(options);
    const auto leases = [&] {
      return user.database->exactly_one<int>("select count(*) from skerry_outbox_lease where owner is not null");
    };
    RecordingKafka kafka;
    kafka.silent_keys.insert("open");
    for (const std::size_t open : {0U, 1U}) {
      if (open > 0) co_await user.publish("x", "open");
      co_await user.publish("x", "k");
      co_await relaying(user, kafka, [&]() -> Task<> {
        co_await eventually([&] { return kafka.records.size() == open + 1 && kafka.under_way.size() == open; },
                            {.poll_interval = 0ms});
        co_await yield();
      });
      EXPECT_EQ(co_await user.rows(), open);
      EXPECT_EQ(co_await leases(), open);
    }
  });
}

TEST_F(OutboxRelayTest, deletes_the_first_rows_of_a_key_when_it_stops_among_them) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    for (const std::string& text : numbers(5)) co_await user.publish(text, "k");
    int sent = 0;
    Event fourth, never;
    Task<> relay = user.outbox->relay([&](kafka::Record) -> Task<> {
      if (++sent < 4) co_return;
      fourth.set();
      co_await never.wait();
    });
    co_await race(std::move(relay), fourth.wait());
    EXPECT_EQ(co_await user.rows(), 2);
  });
}

TEST_F(OutboxRelayTest, takes_over_from_a_holder_that_stops_without_reading_what_was_requested) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    durable::ShardLeases holder(*user.database, "holder", 1h);
    const durable::Shards all = durable::all_shards(user.database->engine());
    co_await holder.acquire(all);
    RecordingKafka kafka;
    co_await user.publish("x", "k");
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await eventually([&]() -> Task<bool> {
        co_return (co_await user.database->one("select 1 from skerry_outbox_lease where wanted = 1 limit 1"))
            .has_value();
      });
      co_await holder.leave(all, {});
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.texts("k"), (Texts{"x"}));
  });
}

TEST(OutboxGatherDelay, is_zero_for_a_quiet_relay_and_grows_with_the_load_up_to_a_limit) {
  EXPECT_EQ(internal::gather_delay(0), 0ms);
  EXPECT_EQ(internal::gather_delay(2), 0ms);
  EXPECT_EQ(internal::gather_delay(12), 10ms);
  EXPECT_EQ(internal::gather_delay(500), internal::kMaxGatherDelay);
}

TEST_F(OutboxRelayTest, lets_rows_gather_after_a_read_with_many_keys) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    constexpr std::size_t kKeys = 480;
    co_await user.database->transaction([&](sql::Transaction& tx) -> Task<> {
      const PublishOptions options{.topic = "orders"};
      for (const std::string& key : numbers(kKeys)) {
        co_await user.outbox->publish(tx, testing::StringValue(), key, options);
      }
    });
    RecordingKafka kafka;
    const auto started = steady_now();
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await eventually([&] { return kafka.records.size() == kKeys; }, {.poll_interval = 0ms});
      co_await user.publish("late", "k");
      co_await eventually([&] { return kafka.records.size() > kKeys; }, {.poll_interval = 0ms});
      EXPECT_GE(steady_now() - started, internal::kMaxGatherDelay);
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.texts("k"), (Texts{"late"}));
  });
}

using Join = std::function<Task<OutboxUser>()>;

Task<> write_line(std::ofstream& file, kafka::Record record) {
  file << *record.key << " " << testing::text_of(record) << std::endl;
  co_return;
}

/// Publishes and relays into a file until it is killed. Never returns.
void relay_until_killed(const Join& join, const std::string& log, int ready) {
  telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
  Runtime runtime({.workers = 1});
  (void)runtime.run([&]() -> Task<> {
    telemetry::AttachTelemetry attached(telemetry);
    OutboxUser user = co_await join();
    std::ofstream file(log, std::ios::app);
    const auto send = [&file](kafka::Record record) { return write_line(file, std::move(record)); };
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return user.outbox->relay(send); });
      const auto next = co_await user.database->one<int>("select coalesce(max(n), -1) + 1 from published");
      for (int i = *next;; ++i) {
        co_await user.database->transaction([&](sql::Transaction& tx) -> Task<> {
          co_await tx.execute("insert into published values (?)", i);
          testing::StringValue message;
          message.set_value(std::to_string(i));
          co_await user.outbox->publish(tx, message, "k" + std::to_string(i % 3), {.topic = "orders"});
        });
        (void)!::write(ready, "x", 1);
      }
    });
  });
  ::_exit(1);
}

/// Writes the record, and stops the process before the acknowledgement of the first one.
Task<> stop_at_first(std::ofstream& file, int& sent, kafka::Record record) {
  co_await write_line(file, std::move(record));
  if (++sent == 1) ::raise(SIGSTOP);
}

/// Relays into a file and is suspended partway through. Never returns.
void relay_and_stop(const Join& join, const std::string& log) {
  telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
  Runtime runtime({.workers = 1});
  int sent = 0;
  (void)runtime.run([&]() -> Task<> {
    telemetry::AttachTelemetry attached(telemetry);
    OutboxUser user = co_await join();
    std::ofstream file(log);
    co_await user.outbox->relay([&](kafka::Record record) { return stop_at_first(file, sent, std::move(record)); });
  });
  ::_exit(1);
}

TEST_F(OutboxRelayTest, stalled_relay_sends_no_buffered_rows_after_takeover) {
  const std::string log = folder_.path("stopped.log");
  OutboxOptions options = quick_options();
  options.lease = milliseconds(200);
  options.sweep_interval = milliseconds(20);
  run([&]() -> Task<> {
    OutboxUser user = co_await join(options);
    for (int i = 0; i < 3; ++i) co_await user.publish(std::to_string(i), "k");
  });
  const pid_t child = ::fork();
  if (child == 0) relay_and_stop([&] { return join(options); }, log);
  int status = 0;
  ASSERT_EQ(::waitpid(child, &status, WUNTRACED), child);
  ASSERT_TRUE(WIFSTOPPED(status));
  RecordingKafka kafka;
  run([&]() -> Task<> {
    OutboxUser user = co_await join(options);
    co_await relaying(user, kafka, [&] { return until_empty(user); });
  });
  ::kill(child, SIGCONT);
  run([&]() -> Task<> {
    OutboxUser user = co_await join(options);
    co_await user.publish("3", "k");
    co_await until_empty(user);  // the other process resumes relaying
  });
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  EXPECT_EQ(kafka.texts("k"), numbers(3));
  std::ifstream file(log);
  Texts of_child;
  for (std::string key, text; file >> key >> text;) of_child.push_back(text);
  EXPECT_EQ(of_child, (Texts{"0", "3"}));
}

TEST_F(OutboxRelayTest, loses_nothing_and_keeps_the_order_when_its_process_is_killed) {
  const std::string log = folder_.path("kafka.log");
  OutboxOptions options = quick_options();
  options.lease = milliseconds(100);
  run([&]() -> Task<> {
    OutboxUser user = co_await join(options);
    co_await user.database->execute("create table published (n integer primary key)");
  });
  for (int life = 0; life < 4; ++life) {
    int ready[2];
    ASSERT_EQ(::pipe(ready), 0);
    const pid_t child = ::fork();
    if (child == 0) relay_until_killed([&] { return join(options); }, log, ready[1]);
    ::close(ready[1]);
    char byte = 0;
    for (int i = 0; i < 15 + life; ++i) ASSERT_EQ(::read(ready[0], &byte, 1), 1);
    ::kill(child, SIGKILL);
    ::waitpid(child, nullptr, 0);
    ::close(ready[0]);
  }

  int published = 0;
  RecordingKafka kafka;
  run([&]() -> Task<> {
    OutboxUser user = co_await join(options);
    const auto count = co_await user.database->one<int>("select count(*) from published");
    published = *count;
    co_await relaying(user, kafka, [&] { return until_empty(user); });
  });
  std::map<std::string, Texts> by_key;
  std::ifstream file(log);
  for (std::string key, text; file >> key >> text;) by_key[key].push_back(text);
  for (const kafka::Record& record : kafka.records) by_key[*record.key].push_back(testing::text_of(record));
  EXPECT_GE(published, 60);
  for (int rest = 0; rest < 3; ++rest) {
    Texts expected;
    for (int i = rest; i < published; i += 3) expected.push_back(std::to_string(i));
    EXPECT_EQ(first_occurrences(by_key["k" + std::to_string(rest)]), expected);
  }
}

TEST_F(OutboxRelayTest, holder_with_a_slow_key_relays_the_rows_of_other_processes) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.sweep_interval = milliseconds(20);
    OutboxUser holder = co_await join(options);
    OutboxUser other = co_await join();
    RecordingKafka kafka;
    kafka.silent = true;
    co_await holder.publish("x", "slow");
    co_await relaying(holder, kafka, [&]() -> Task<> {
      co_await eventually([&] { return kafka.under_way.size() == 1; });
      for (const std::string& key : numbers(20)) co_await other.publish("x", key);
      co_await eventually([&] { return kafka.under_way.size() == 21; });
    });
  });
}

TEST_F(OutboxRelayTest, a_lone_relay_holds_all_shards_until_another_wants_them) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.lease = 1h;
    OutboxUser holder = co_await join(options);
    OutboxUser other = co_await join(options);
    const auto free_leases = [&] {
      return other.database->exactly_one<int>("select count(*) from skerry_outbox_lease where owner is null");
    };
    const int shards = co_await free_leases();
    RecordingKafka kafka;
    int published = 0;
    co_await relaying(holder, kafka, [&]() -> Task<> {
      co_await eventually([&]() -> Task<bool> {
        co_await holder.publish(std::to_string(published++), "k");
        co_await until_empty(other);
        co_return co_await free_leases() == 0;
      });
      co_await relaying(other, kafka, [&]() -> Task<> {
        for (int i = 0; i < 30; ++i) co_await (i % 2 == 0 ? other : holder).publish(std::to_string(published++), "k");
        co_await until_empty(other);
        co_await eventually([&]() -> Task<bool> { co_return co_await free_leases() == shards; });
      });
    });
    EXPECT_EQ(kafka.texts("k"), numbers(published));
  });
}

TEST_F(OutboxRelayTest, holds_a_bounded_number_of_bytes) {
  run([this]() -> Task<> {
    constexpr int kEvents = 60;
    constexpr std::size_t kBytes = 500'000;
    OutboxUser user = co_await join();
    for (const std::string& key : numbers(kEvents)) co_await user.publish(std::string(kBytes, 'x'), key);
    RecordingKafka kafka;
    kafka.silent = true;
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await eventually([&] { return kafka.under_way.size() * kBytes >= internal::kMaxRelayBytes; });
      kafka.silent = false;
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.records.size(), kEvents);
    EXPECT_LE(kafka.most_under_way * kBytes, internal::kMaxRelayBytes + internal::kMaxOutboxReadBytes + kBytes);
  });
}

TEST_F(OutboxRelayTest, the_backlog_has_an_age_after_the_clock_has_gone_back) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    co_await user.publish("before", "k");
    co_await user.database->execute("update skerry_outbox set created_at = created_at + 7200000");
    co_await user.publish("after", "k");
    const OutboxBacklog backlog = co_await user.outbox->backlog();
    EXPECT_GT(backlog.oldest_age.value_or(0ms), 1h);
  });
}

TEST_F(OutboxRelayTest, logs_one_line_for_a_topic_and_cause_and_advises_to_discard_only_what_was_refused) {
  sql::CapturedLog logged;
  run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(logged.telemetry());
    internal::SendFailureLog failures;
    for (const std::string& key : numbers(100)) failures.note("orders=" + key, 1, 1, Error::not_found("no topic"));
    const std::string outage = logged.take();
    EXPECT_TRUE(outage.contains("no topic"));
    EXPECT_EQ(outage.find("no topic"), outage.rfind("no topic"));
    EXPECT_FALSE(outage.contains("discard"));
    failures.note("orders@7", 7, 1, Error::invalid_argument("needs a key"));
    EXPECT_TRUE(logged.take().contains("outbox discard"));
    co_return;
  });
}

class OutboxOnPostgres : public OutboxRelayTest {
 protected:
  OutboxOnPostgres() {
    if (sql::TestDatabases::configured_engine() != sql::Engine::kMysql) databases_.use(sql::Engine::kPostgres);
  }

  /// Publishes "0" with the key "k", and commits it after meanwhile() has ended.
  static Task<> publish_slowly(OutboxUser& user, std::function<Task<>()> meanwhile) {
    co_await user.database->transaction({.attempts = 1}, [&](sql::Transaction& tx) -> Task<> {
      testing::StringValue message;
      message.set_value("0");
      co_await user.outbox->publish(tx, message, "k", {.topic = "orders"});
      co_await meanwhile();
    });
  }
};

TEST_F(OutboxOnPostgres, relays_a_row_that_commits_after_higher_positions) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    RecordingKafka kafka;
    kafka.silent = true;  // keeps the relays in their current pass
    co_await relaying(user, kafka, [&]() -> Task<> {
      co_await publish_slowly(user, [&]() -> Task<> {
        for (const std::string& key : numbers(20)) co_await user.publish("x", key);
        co_await eventually([&] { return kafka.under_way.size() == 20; });
      });
      co_await user.publish("1", "k");
      co_await eventually([&] { return kafka.under_way.contains("k"); });
      kafka.silent = false;
      co_await until_empty(user);
    });
    EXPECT_EQ(kafka.texts("k"), numbers(2));
  });
}

TEST_F(OutboxOnPostgres, the_floor_waits_for_open_writers_and_ends_when_positions_are_handed_out_again) {
  databases_.use(sql::Engine::kPostgres);
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    sql::Database& db = *user.database;
    internal::OutboxStore store(db);
    durable::OutboxFloor floor;
    const auto visible_rows = [&]() -> Task<std::size_t> {  // tidy: allow(capture) outlives its tasks
      for (int i = 0; i < 3; ++i) co_await floor.raise(db);
      const internal::OutboxRead found = co_await store.read(store.shards(), {}, 10, floor);
      co_return found.rows.size();
    };
    co_await floor.raise(db);
    co_await publish_slowly(user, [&]() -> Task<> {
      floor.note_seen(5'000);
      EXPECT_EQ(co_await visible_rows(), 0U);
    });
    EXPECT_EQ(co_await visible_rows(), 1U);
    co_await db.execute("delete from skerry_outbox");
    EXPECT_EQ(co_await visible_rows(), 0U);
    std::vector<sql::Value> arguments;
    floor.condition(arguments);
    EXPECT_EQ(arguments.at(1), sql::Value(std::int64_t{5'000}));
    co_await db.execute("truncate skerry_outbox restart identity");
    co_await user.publish("again", "k");
    EXPECT_EQ(co_await visible_rows(), 1U);
  });
}

TEST_F(OutboxOnPostgres, a_snapshot_that_outlasts_many_events_is_reported) {
  databases_.use(sql::Engine::kPostgres);
  sql::CapturedLog logged;
  run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(logged.telemetry());
    OutboxUser user = co_await join();
    durable::OutboxFloor floor(0s);
    co_await user.database->transaction([&](sql::Transaction& report) -> Task<> {
      const int pid = co_await report.exactly_one<int>("select pg_backend_pid()");
      co_await user.publish("x", "k");
      co_await floor.raise(*user.database);
      EXPECT_EQ(logged.take(), "");
      floor.note_seen(20'000);
      co_await floor.raise(*user.database);
      EXPECT_TRUE(logged.take().contains(fmt::format("pid {},", pid)));
    });
  });
}

TEST_F(OutboxOnPostgres, publisher_waits_for_an_uncommitted_event_with_its_key) {
  run([this]() -> Task<> {
    OutboxUser first = co_await join();
    OutboxUser second = co_await join();
    RecordingKafka kafka;
    co_await with_scope([&](Scope& scope) -> Task<> {
      co_await publish_slowly(first, [&]() -> Task<> {
        scope.go([&] { return second.publish("1", "k"); });
        co_await eventually([&] {
          if (first.database->engine() == sql::Engine::kPostgres)
            return sql::is_any_transaction_waiting(*first.database);
          return first.database->exactly_one<bool>(
              "select count(*) > 0 from information_schema.processlist where info like 'select id from "
              "skerry_outbox_lock%'");
        });
      });
    });
    co_await relaying(second, kafka, [&] { return until_empty(second); });
    EXPECT_EQ(kafka.texts("k"), numbers(2));
  });
}

TEST_F(OutboxOnPostgres, an_uncommitted_scheduled_event_delays_no_other) {
  run([this]() -> Task<> {
    OutboxUser user = co_await join();
    RecordingKafka kafka;
    co_await user.publish("due", "k", {.delay = std::chrono::milliseconds(0)});
    co_await user.database->transaction({.attempts = 1}, [&](sql::Transaction& tx) -> Task<> {
      co_await user.outbox->publish(tx, testing::StringValue(), "other", {.delay = std::chrono::hours(24)});
      co_await relaying(user, kafka, [&] { return eventually([&] { return !kafka.records.empty(); }); });
    });
  });
}

TEST_F(OutboxOnPostgres, instances_relay_different_shards_at_the_same_time) {
  run([this]() -> Task<> {
    OutboxOptions options = quick_options();
    options.lease = std::chrono::hours(1);
    OutboxUser first = co_await join(options);
    OutboxUser second = co_await join(options);
    RecordingKafka of_first;
    RecordingKafka of_second;
    of_first.silent_keys = {"k"};
    std::size_t other_keys = 0;
    co_await first.publish("x", "k");
    co_await relaying(first, of_first, [&]() -> Task<> {
      co_await eventually([&] { return of_first.under_way.size() == 1; });
      co_await relaying(second, of_second, [&]() -> Task<> {
        co_await second.publish("y", "k");
        // The first relay looks at every shard when it starts, and may send any number of these itself.
        co_await eventually(
            [&]() -> Task<bool> {
              co_await second.publish("x", std::to_string(other_keys++));
              co_return other_keys >= 40 && of_second.records.size() >= 10;
            },
            {.poll_interval = std::chrono::milliseconds(10)});
        EXPECT_EQ(of_second.texts("k"), Texts());
        of_first.silent_keys.clear();
        co_await until_empty(first);
      });
    });
    // Once "x" is acknowledged, the first relay may give back the shard before the second has asked for it.
    Texts of_key = of_first.texts("k");
    for (const std::string& text : of_second.texts("k")) of_key.push_back(text);
    EXPECT_EQ(of_key, (Texts{"x", "y"}));
    EXPECT_EQ(of_first.records.size() + of_second.records.size(), other_keys + 2);
  });
}

}  // namespace
}  // namespace skerry::events
