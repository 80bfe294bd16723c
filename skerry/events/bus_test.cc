// SPDX-License-Identifier: Apache-2.0
//
// Tests the bus over the Kafka protocol, against librdkafka's mock brokers or those in SKERRY_KAFKA_BROKERS.
#include "skerry/events/bus.h"

#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <thread>

#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/events/bus/dead_letter_writer.h"
#include "skerry/events/bus/missing_topics.h"
#include "skerry/events/bus/state.h"
#include "skerry/events/storage/record_storage.h"
#include "skerry/kafka/properties.h"
#include "skerry/kafka/testing/cluster.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/eventually.h"

namespace skerry::events {
namespace {

using google::protobuf::Int64Value;
using google::protobuf::StringValue;
using kafka::testing::Cluster;
using skerry::testing::eventually;
using Texts = std::vector<std::string>;

StringValue text(const std::string& value) {
  StringValue message;
  message.set_value(value);
  return message;
}

/// Collects values for the test from handlers running on any worker.
template <class T>
class Kept {
 public:
  void add(T value) {
    std::lock_guard lock(mutex_);
    values_.push_back(std::move(value));
  }
  std::vector<T> all() const {
    std::lock_guard lock(mutex_);
    return values_;
  }
  std::size_t size() const { return all().size(); }

 private:
  mutable std::mutex mutex_;
  std::vector<T> values_;
};

class BusTest : public ::testing::Test {
 protected:
  /// Runs the body, a Task.
  template <class F>
  void run(F body, RuntimeOptions options = {.workers = 2}) {
    telemetry::Telemetry telemetry({.service = "order", .log = {.target = telemetry::LogTarget::kNone}});
    telemetry.spans().open();
    Runtime runtime(std::move(options));
    const Result<> ended = runtime.run([&]() -> Task<> {
      telemetry::AttachTelemetry attached(telemetry);
      database_ = co_await databases_.open("service.db");
      co_await sql::create_test_tables(*database_, "create table seen (n {serial}, value text) {strict}");
      const Result<> outcome = co_await body().result();
      database_.reset();  // before the telemetry that has its gauges
      co_await outcome;
    });
    EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
  }

  Task<std::unique_ptr<Bus>> make_bus(std::string source, bool with_database = true) {
    BusOptions options{.brokers = cluster_.brokers(), .source = std::move(source)};
    if (with_database) options.database = database_.get();
    return Bus::create(std::move(options));
  }
  /// Runs the body concurrently with the bus, then cancels the bus.
  static Task<> running(Bus& bus, std::function<Task<>()> body) {
    const Result<> cancelled = co_await with_scope([&](Scope& scope) -> Task<> {
                                 scope.go([&] { return bus.run(); });
                                 co_await body();
                                 scope.cancel();
                               }).result();
    EXPECT_EQ(cancelled.error().code(), Code::kCancelled) << cancelled.error().to_string();
  }

  Cluster cluster_;
  sql::TestDatabases databases_;
  std::unique_ptr<sql::Database> database_;
};

TEST_F(BusTest, delivers_event_from_outbox_to_another_service) {
  run([this]() -> Task<> {
    const std::string topic = cluster_.new_topic("orders", 3);
    auto bus = co_await make_bus("order");
    Kept<CloudEvent> handled;
    bus->subscribe<StringValue>(topic, Cluster::unique("payment"),
                                [&](StringValue message, EventContext context, sql::Transaction& tx) -> Task<> {
                                  co_await tx.execute("insert into seen (value) values (?)", message.value());
                                  handled.add(context.event());
                                });
    co_await running(*bus, [&]() -> Task<> {
      co_await database_->transaction([&](sql::Transaction& tx) -> Task<> {
        co_await bus->outbox().publish(tx, text("hello"), "o-1", {.topic = topic, .sequence = 1});
      });
      co_await eventually([&] { return handled.size() > 0; });
    });
    EXPECT_EQ(handled.all().front().source, "order");
    EXPECT_EQ(handled.all().front().subject, "o-1");
    const auto seen = co_await database_->query<std::string>("select value from seen");
    EXPECT_EQ(seen, (Texts{"hello"}));
  });
}

TEST_F(BusTest, handles_every_event_of_every_key_in_order) {
  run([this]() -> Task<> {
    const std::string topic = cluster_.new_topic("orders", 4);
    const std::string group = Cluster::unique("payment");
    auto bus = co_await make_bus("order");
    std::mutex mutex;
    std::map<std::string, Texts> handled;
    std::size_t count = 0;
    bus->subscribe<StringValue>(topic, group, [&](StringValue message, EventContext context) -> Task<> {
      std::lock_guard lock(mutex);
      handled[context.key()].push_back(message.value());
      ++count;
      co_return;
    });
    constexpr std::size_t kKeys = 8;
    constexpr std::size_t kEach = 20;
    co_await running(*bus, [&]() -> Task<> {
      for (std::size_t i = 0; i < kEach; ++i) {
        co_await database_->transaction([&](sql::Transaction& tx) -> Task<> {
          for (std::size_t key = 0; key < kKeys; ++key) {
            co_await bus->outbox().publish(tx, text(std::to_string(i)), "k" + std::to_string(key), {.topic = topic});
          }
        });
      }
      co_await eventually([&] {
        std::lock_guard lock(mutex);
        return count == kKeys * kEach;
      });
    });
    for (const auto& [key, texts] : handled) {
      for (std::size_t i = 0; i < kEach; ++i) EXPECT_EQ(texts.at(i), std::to_string(i)) << key;
    }
  });
}

TEST_F(BusTest, resumes_from_last_position_after_stop) {
  run([this]() -> Task<> {
    const std::string topic = cluster_.new_topic("orders", 1);
    const std::string group = Cluster::unique("payment");
    Kept<std::string> handled;
    for (const char* value : {"1", "2"}) {
      auto bus = co_await make_bus("order", false);
      bus->subscribe<StringValue>(topic, group, [&](StringValue message, EventContext) -> Task<> {
        handled.add(message.value());
        co_return;
      });
      co_await running(*bus, [&]() -> Task<> {
        const std::size_t before = handled.size();
        co_await bus->publish(text(value), "k", {.topic = topic});
        co_await eventually([&] { return handled.size() > before; });
      });
    }
    EXPECT_EQ(handled.all(), (Texts{"1", "2"}));
  });
}

TEST_F(BusTest, propagates_trace_across_hops_with_links_and_causes) {
  run([this]() -> Task<> {
    const std::string first_topic = cluster_.new_topic("orders", 1);
    const std::string second_topic = cluster_.new_topic("payments", 1);
    auto bus = co_await make_bus("order");
    Kept<CloudEvent> causes;
    Kept<CloudEvent> effects;
    bus->subscribe<StringValue>(first_topic, Cluster::unique("payment"),
                                [&](StringValue, EventContext context, sql::Transaction& tx) -> Task<> {
                                  causes.add(context.event());
                                  co_await bus->outbox().publish(tx, Int64Value(), context.key(),
                                                                 {.topic = second_topic});
                                });
    bus->subscribe<Int64Value>(second_topic, Cluster::unique("points"),
                               [&](Int64Value, EventContext context) -> Task<> {
                                 effects.add(context.event());
                                 co_return;
                               });
    telemetry::TraceId trace;
    co_await running(*bus, [&]() -> Task<> {
      telemetry::Span request = telemetry::Span::start("POST /api/orders");
      trace = request.context().trace_id;
      co_await bus->publish(text("x"), "o-1", {.topic = first_topic});
      request.end();
      co_await eventually([&] { return effects.size() > 0; });
    });
    const CloudEvent cause = causes.all().front();
    const CloudEvent effect = effects.all().front();
    EXPECT_EQ(effect.causation_id, cause.id);
    EXPECT_EQ(effect.correlation_id, cause.id);
    EXPECT_EQ(cause.trace.trace_id, trace);
    EXPECT_EQ(effect.trace.trace_id, trace);
    EXPECT_NE(effect.trace.span_id, cause.trace.span_id);
  });
}

TEST_F(BusTest, writes_lists_and_redrives_a_dead_letter) {
  run([this]() -> Task<> {
    const std::string topic = cluster_.new_topic("orders", 1);
    const std::string group = Cluster::unique("payment");
    (void)cluster_.new_topic("unused", 1);
    cluster_.expect_topic(retry_topic(topic, group), 1);
    auto bus = co_await make_bus("order");
    std::atomic<bool> healed = false;
    std::atomic<int> handled = 0;
    bus->subscribe<StringValue>(topic, group, [&](StringValue message, EventContext, sql::Transaction&) -> Task<> {
      if (message.value() == "bad" && !healed) co_await Error::invalid_argument("no such card");
      ++handled;
    });
    co_await running(*bus, [&]() -> Task<> {
      co_await bus->publish(text("bad"), "k", {.topic = topic, .id = "e-bad"});
      co_await bus->publish(text("good"), "k", {.topic = topic});
      co_await eventually([&] { return handled == 1; });
      // The first letter creates its topic, which the brokers of a cluster learn of one after the other.
      std::vector<DeadLetter> letters;
      co_await eventually([&]() -> Task<bool> {
        letters = co_await bus->dead_letters().list(topic, group);
        co_return !letters.empty();
      });
      EXPECT_EQ(letters.size(), 1u);
      if (letters.size() != 1) co_return;
      EXPECT_EQ(letters.front().death.reason, DeadReason::kPermanent);
      EXPECT_EQ(decode_event(letters.front().record.headers, "")->id, "e-bad");
      const auto shown =
          co_await bus->dead_letters().show(topic, group, letters.front().partition, letters.front().offset);
      EXPECT_EQ(shown.record, letters.front().record);

      healed = true;
      const auto overtaken = co_await bus->dead_letters().redrive(topic, group, {}).result();
      EXPECT_TRUE(!overtaken && overtaken.error().message().contains("--out-of-order"));
      const DeadLetterSelection anyway{.out_of_order = true};
      const auto count = co_await bus->dead_letters().redrive(topic, group, anyway);
      EXPECT_EQ(count, 1u);
      co_await eventually([&] { return handled == 2; });
      const auto left = co_await bus->dead_letters().list(topic, group);
      EXPECT_TRUE(left.empty());
      const auto again = co_await bus->dead_letters()
                             .redrive(topic, group,
                                      {.one = DeadLetterSelection::One{.partition = letters.front().partition,
                                                                       .offset = letters.front().offset}})
                             .result();
      EXPECT_EQ(again.error().code(), Code::kFailedPrecondition);
    });
  });
}

TEST_F(BusTest, discards_dead_letters_and_counts_the_queues) {
  run([this]() -> Task<> {
    const std::string topic = cluster_.new_topic("orders", 1);
    const std::string group = Cluster::unique("payment");
    auto bus = co_await make_bus("order", false);
    bus->subscribe<Int64Value>(topic, group, [](Int64Value, EventContext) -> Task<> { co_return; });
    DeadLetters& dead = bus->dead_letters();
    co_await running(*bus, [&]() -> Task<> {
      for (int i = 0; i < 3; ++i) co_await bus->publish(text("of an unknown type"), "k", {.topic = topic});
      std::vector<DeadLetter> letters;
      while (letters.size() < 3) letters = co_await dead.list(topic, group);
      const auto one = co_await dead.discard(
          topic, group, {.one = DeadLetterSelection::One{letters[1].partition, letters[1].offset}});
      EXPECT_EQ(one, 1u);
      const auto limited = co_await dead.list(topic, group, 1);
      EXPECT_EQ(limited.size(), 1u);
      const auto queues = co_await dead.queues();
      const auto ours = std::ranges::find(queues, group, &DeadLetterQueue::group);
      EXPECT_NE(ours, queues.end());
      if (ours != queues.end()) EXPECT_EQ(ours->letters, 2);
      const auto rest = co_await dead.discard(topic, group, {});
      EXPECT_EQ(rest, 2u);
    });
    const auto missing = co_await dead.show(topic, group, 0, 1'000).result();
    EXPECT_EQ(missing.error().code(), Code::kNotFound);
    const auto none = co_await dead.list(topic, "no-such-group");
    EXPECT_TRUE(none.empty());
  });
}

TEST_F(BusTest, accepts_events_while_the_broker_is_down_and_sends_them_when_it_is_back) {
  if (!cluster_.is_mock()) GTEST_SKIP() << "takes the brokers down";  // tidy: allow(skip) only mock brokers can be
  run([this]() -> Task<> {
    const std::string topic = cluster_.new_topic("orders", 1);
    auto bus = co_await make_bus("order");
    std::atomic<int> handled = 0;
    bus->subscribe<StringValue>(topic, Cluster::unique("payment"), [&](StringValue, EventContext) -> Task<> {
      ++handled;
      co_return;
    });
    cluster_.take_down();
    co_await running(*bus, [&]() -> Task<> {
      for (int i = 0; i < 5; ++i) {
        co_await database_->transaction([&](sql::Transaction& tx) -> Task<> {
          co_await bus->outbox().publish(tx, text("x"), "k", {.topic = topic});
        });
      }
      const OutboxBacklog backlog = co_await bus->outbox().backlog();
      EXPECT_EQ(backlog.events, 5);
      cluster_.bring_up();
      co_await eventually([&] { return handled == 5; });
    });
  });
}

Task<> until_table_is_empty(sql::Database& database, std::string table) {
  const std::string query = "select count(*) = 0 from " + table;
  co_await eventually([&] { return database.exactly_one<bool>(query); });
}

TEST_F(BusTest, relays_the_run_of_a_key_while_a_handler_holds_the_only_worker) {
  const auto watch_outbox = [this] {
    Runtime other({.workers = 1});
    EXPECT_TRUE(other.run([this]() -> Task<> {
      const auto database = co_await databases_.open("service.db");
      co_await until_table_is_empty(*database, "skerry_outbox");
    }));
  };
  run(
      [&]() -> Task<> {
        const std::string topic = cluster_.new_topic("orders", 1);
        auto bus = co_await make_bus("order");
        // The first pruning ends with this table, and must not be in a transaction when the worker stands still.
        co_await database_->execute("insert into skerry_ordering values ('', '', '', '', 0, null, 0)");
        Texts texts, stored;
        for (int i = 0; i < 100; ++i) texts.push_back(std::to_string(i));
        co_await running(*bus, [&]() -> Task<> {
          co_await until_table_is_empty(*database_, "skerry_ordering");
          co_await database_->transaction([&](sql::Transaction& tx) -> Task<> {
            for (const std::string& one : texts) co_await bus->outbox().publish(tx, text(one), "k", {.topic = topic});
          });
          std::thread(watch_outbox).join();
        });
        kafka::ConnectionOptions connection = cluster_.connection();
        connection.properties = co_await kafka::load_properties();  // the login to secured brokers
        auto admin = co_await kafka::Admin::create({.connection = connection});
        for (const kafka::Record& record : co_await admin->read_range({topic, 0}, 0, 1'000))
          stored.push_back(record.value->substr(2));  // after the field's tag and length
        EXPECT_EQ(stored, texts);
      },
      {.workers = 1, .control_worker = true});
}

TEST_F(BusTest, a_rebalance_waits_longer_than_the_slowest_handler_may_take) {
  run([this]() -> Task<> {
    using std::chrono::minutes;
    internal::BusState bus({.brokers = cluster_.brokers(), .source = "order"});
    co_await bus.connect();
    internal::Subscriptions::Topics topics;
    topics["orders"].options = {};
    EXPECT_GT(bus.consumer_options("payment", topics).revoke_limit, SubscribeOptions().handler_limit);
    topics["reports"].options.handler_limit = minutes(20);
    const kafka::ConsumerOptions slow = bus.consumer_options("payment", topics);
    EXPECT_GT(slow.revoke_limit, minutes(20));
    EXPECT_GT(slow.stall_limit, slow.revoke_limit);
    topics["reports"].options.handler_limit = std::chrono::milliseconds::max();
    EXPECT_LE(bus.consumer_options("payment", topics).stall_limit, std::chrono::hours(24));
    topics["reports"].records.revoke_limit = minutes(2);
    EXPECT_LT(bus.consumer_options("payment", topics).revoke_limit, minutes(3));
  });
}

TEST_F(BusTest, goes_on_after_an_error_in_listing_topics) {
  run([this]() -> Task<> {
    const auto admin = co_await kafka::Admin::create({.connection = cluster_.connection()});
    co_await admin->close();
    const auto listed = co_await admin->topics().result();
    EXPECT_EQ(listed.error().code(), Code::kFailedPrecondition);
    const Texts topics{"orders"};
    co_await internal::create_missing_topics(*admin, topics, {});
  });
}

TEST_F(BusTest, sends_an_event_alone_after_its_batch_was_refused) {
  using kafka::testing::Fault;
  Cluster mock(Cluster::Kind::kMock);
  run([&mock]() -> Task<> {
    const std::string topic = mock.new_topic("orders", 1);
    // The environment may ask for TLS, which the mock does not speak.
    const kafka::Properties properties{
        {"skerry.schema.check", "false"}, {"enable.idempotence", "true"}, {"security.protocol", "PLAINTEXT"}};
    auto bus = co_await Bus::create({.brokers = mock.brokers(), .source = "order", .properties = properties});
    for (const Fault fault : {Fault::kMessageTooLarge, Fault::kInvalidRecord}) {
      mock.fail_next(kafka::testing::Api::kProduce, {fault});
      co_await bus->publish(text("sound"), "k", {.topic = topic});
    }
    mock.fail_next(kafka::testing::Api::kProduce, {Fault::kMessageTooLarge, Fault::kMessageTooLarge});
    const Result<> refused = co_await bus->publish(text("too large"), "k", {.topic = topic}).result();
    EXPECT_TRUE(!refused && refused.error().code() == Code::kResourceExhausted);
    co_await bus->publish(text("the limit has been raised"), "k", {.topic = topic});
  });
}

using BusOnPostgres = BusTest;

TEST_F(BusOnPostgres, sends_the_dead_letter_that_gets_the_id_of_a_sent_one_after_a_failover) {
  databases_.use(sql::Engine::kPostgres);
  run([this]() -> Task<> {
    const kafka::TopicPartition queue{cluster_.new_topic("dead", 1), 0};
    kafka::ConnectionOptions connection = cluster_.connection();
    connection.properties = co_await kafka::load_properties();  // the login to secured brokers
    const auto producer = co_await kafka::Producer::create({.connection = connection});
    const auto admin = co_await kafka::Admin::create({.connection = connection});
    internal::DeadLetterWriter writer(*producer, *admin, database_.get(), {});
    co_await writer.create_tables();
    const Texts letters{"lost", "new"};
    for (const std::string& letter : letters) {
      const sql::Blob stored{internal::store_record({.topic = queue.topic, .value = letter})};
      co_await database_->execute("insert into skerry_unsent_dead_letters (topic, record) values (?, ?)", queue.topic,
                                  stored);
    }
    // As soon as the first letter is leased, the second takes its place.
    co_await sql::create_test_tables(*database_, R"(
      create function fail_over() returns trigger language plpgsql as $$ begin
        with second as (delete from skerry_unsent_dead_letters where id = 2 returning record)
        update skerry_unsent_dead_letters set record = second.record, leased_until = 0 from second where id = 1;
        return null;
      end $$;
      create trigger leased after update on skerry_unsent_dead_letters for each row execute function fail_over())");
    const std::int64_t left = co_await writer.send_unsent();
    EXPECT_EQ(left, 0);
    const std::vector<kafka::Record> records = co_await admin->read_range(queue, 0, 10);
    Texts sent;
    for (const kafka::Record& record : records) sent.push_back(record.value.value_or(""));
    EXPECT_EQ(sent, letters);
  });
}

TEST_F(BusTest, reports_invalid_subscriptions_at_startup) {
  run([this]() -> Task<> {
    const auto nothing = [](StringValue, EventContext) -> Task<> { co_return; };
    auto twice = co_await make_bus("order");
    twice->subscribe<StringValue>("orders", "payment", nothing);
    twice->subscribe<StringValue>("orders", "payment", nothing);
    const auto two_handlers = co_await twice->run().result();
    EXPECT_EQ(two_handlers.error().code(), Code::kFailedPrecondition);

    auto differing = co_await make_bus("order");
    differing->subscribe<StringValue>("orders", "payment", nothing);
    differing->subscribe<Int64Value>("orders", "payment", [](Int64Value, EventContext) -> Task<> { co_return; },
                                     {.ordering = Ordering::kBySequence});
    const auto two_options = co_await differing->run().result();
    EXPECT_EQ(two_options.error().code(), Code::kFailedPrecondition);

    auto without = co_await make_bus("order", false);
    without->subscribe<StringValue>("orders", "payment",
                                    [](StringValue, EventContext, sql::Transaction&) -> Task<> { co_return; });
    const auto no_database = co_await without->run().result();
    EXPECT_EQ(no_database.error().code(), Code::kFailedPrecondition);
  });
}

TEST_F(BusTest, refuses_a_subscription_that_could_have_no_dead_letter_topic) {
  run([this]() -> Task<> {
    for (const Texts& names : {Texts{"my orders", "payment"}, Texts{"orders", std::string(240, 'g')}}) {
      auto bus = co_await make_bus("order");
      bus->subscribe<StringValue>(names[0], names[1], [](StringValue, EventContext) -> Task<> { co_return; });
      const auto refused = co_await bus->run().result();
      EXPECT_EQ(refused.error().code(), Code::kInvalidArgument);
    }
  });
}

}  // namespace
}  // namespace skerry::events
