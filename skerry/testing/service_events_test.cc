// SPDX-License-Identifier: Apache-2.0
//
// Service::subscribe and Service::publish, in memory and through a broker.
#include <gtest/gtest.h>

#include <atomic>

#include "skerry/base/ids.h"
#include "skerry/events/testing/guide.pb.h"
#include "skerry/kafka/producer.h"
#include "skerry/kafka/testing/cluster.h"
#include "skerry/testing/eventually.h"
#include "skerry/testing/test_service.h"

namespace skerry::testing {
namespace {

struct Todo {
  std::string id, title;
  bool done = false;
};
BOOST_DESCRIBE_STRUCT(Todo, (), (id, title, done))

struct Deposited {
  std::int64_t cents = 0;
};
BOOST_DESCRIBE_STRUCT(Deposited, (), (cents))

struct Booked {
  std::int64_t cents = 0;
  static constexpr std::string_view kEventType = "com.example.booked";
};
BOOST_DESCRIBE_STRUCT(Booked, (), (cents))

/// Books deposits. A negative one fails after it has written and published.
void set_up_bank(Service& app, const std::string& deposits, const std::string& bookings) {
  app.database({"create table entries (n integer primary key, cents integer not null)"});
  app.subscribe<Deposited>(deposits, [&app, bookings](Deposited deposit, sql::Transaction& tx) -> Task<> {
    co_await tx.execute("insert into entries (cents) values (?)", deposit.cents);
    co_await app.publish(tx, bookings, Booked{deposit.cents}, "account");
    if (deposit.cents < 0) co_await Error::unavailable("the ledger is closed");
  });
}
void set_up_usual_bank(Service& app) { set_up_bank(app, "deposits", "bookings"); }

std::vector<std::int64_t> entries_of(TestService& bank) {
  return bank.run([&] { return bank.app().database().query<std::int64_t>("select cents from entries order by n"); })
      .value();
}
using Cents = std::vector<std::int64_t>;

TEST(ServiceEvents, a_service_with_a_database_a_route_and_a_subscription_needs_no_wiring) {
  TestService service("todo", [](Service& app) {
    sql::Database& db =
        app.database({"create table todos (id text primary key, title text not null, done boolean not null)"});
    app.post("/todos", [&](http::FromJson<Todo> todo) -> Task<Todo> {
      co_return *co_await db.one<Todo>("insert into todos values (?, ?, ?) returning *", random_id(), todo->title,
                                       false);
    });
    app.subscribe<shop::Charged>("payments", [&](shop::Charged paid, sql::Transaction& tx) -> Task<> {
      co_await tx.execute("update todos set done = true where id = ?", paid.order_id());
    });
  });
  const Todo made = parse_json<Todo>(service.post("/todos", R"({"title":"pay"})").body.bytes()).value();
  EXPECT_FALSE(made.done);
  shop::Charged paid;
  paid.set_order_id(made.id);
  EXPECT_TRUE(service.deliver("payments", paid));
  EXPECT_TRUE(service.run([&] { return service.app().database().one<Todo>("select * from todos"); }).value()->done);
}

TEST(ServiceEvents, a_struct_travels_as_json_and_a_duplicate_takes_no_effect) {
  TestService bank("bank", set_up_usual_bank);
  EXPECT_TRUE(bank.deliver("deposits", Deposited{5}, "a", {.id = "e1"}));
  EXPECT_TRUE(bank.deliver("deposits", Deposited{5}, "a", {.id = "e1"}));
  EXPECT_EQ(entries_of(bank), Cents{5});
  const std::vector<events::CloudEvent> published = bank.published("bookings");
  ASSERT_EQ(published.size(), 1u);
  EXPECT_EQ(published[0].type, "com.example.booked");
  EXPECT_EQ(published[0].source, "bank");
  EXPECT_EQ(published[0].causation_id, "e1");
  EXPECT_EQ(published[0].format, events::DataFormat::kJson);
  EXPECT_EQ(published[0].data, R"({"cents":5})");
  EXPECT_EQ(events::event_type<Deposited>(), "Deposited");
}

TEST(ServiceEvents, a_failed_handler_neither_writes_nor_publishes) {
  TestService bank("bank", set_up_usual_bank);
  const Result<> handled = bank.deliver("deposits", Deposited{-1});
  ASSERT_FALSE(handled);
  EXPECT_EQ(handled.error().message(),
            "the event became a dead letter (failed, attempts: 8): UNAVAILABLE: the ledger is closed");
  EXPECT_EQ(entries_of(bank), Cents{});
  EXPECT_TRUE(bank.published<Booked>("bookings").empty());
  EXPECT_EQ(bank.deliver("other", Deposited{1}).error().code(), Code::kNotFound);
}

TEST(ServiceEvents, plain_records_reach_the_only_handler_and_bad_ones_say_why) {
  TestService bank("bank", set_up_usual_bank);
  const auto give = [&](std::optional<std::string> value, std::vector<kafka::Header> headers = {}) {
    const Result<> handled =
        bank.deliver({.topic = "deposits", .key = "\xff", .value = std::move(value), .headers = std::move(headers)});
    return handled ? std::string() : std::string(handled.error().message());
  };
  EXPECT_EQ(give(R"({"cents":1})"), "");
  EXPECT_EQ(give(R"({"cents":1})"), "") << "another position is another event";
  EXPECT_TRUE(give(R"({"cents":"x"})").contains("cents: expected an integer"));
  EXPECT_EQ(give(std::nullopt), "") << "a tombstone is passed over";
  EXPECT_TRUE(give(R"({"cents":1})", {{"ce_id", "1"}}).contains("ce_specversion is missing"));
  EXPECT_EQ(entries_of(bank), (Cents{1, 1}));
}

TEST(ServiceEvents, a_plain_record_is_refused_if_its_type_is_ambiguous_or_the_subscription_says_so) {
  TestService service("audit", [](Service& app) {
    app.subscribe<Deposited>("two", [](Deposited) -> Task<> { co_return; });
    app.subscribe<Booked>("two", [](Booked, events::EventContext) -> Task<> { co_return; });
    app.subscribe<Booked>("strict", [](Booked) -> Task<> { co_return; }, {.accept_plain_records = false});
  });
  EXPECT_TRUE(service.deliver({.topic = "two", .value = "{}"}).error().message().contains("2 event types"));
  EXPECT_TRUE(service.deliver({.topic = "strict", .value = "{}"}).error().message().contains("not-an-event"));
  EXPECT_TRUE(service.deliver("two", Booked{}));
  EXPECT_TRUE(std::filesystem::is_empty(service.app().data_directory())) << "no handler needs a database";
}

TEST(ServiceEvents, a_service_with_slots_must_say_which_of_them_gets_an_event) {
  const TestServiceOptions second{.environment = {{"SKERRY_SLOT", "1"}, {"SKERRY_SLOTS", "2"}}};
  const auto handler = [](Deposited) -> Task<> { co_return; };
  const auto for_any = [&](Service& app) { app.subscribe<Deposited>("deposits", handler); };
  EXPECT_THROW(TestService("index", for_any, second), std::runtime_error);
  const auto for_each = [&](Service& app) { app.events()->subscribe<Deposited>("deposits", "index-slot-1", handler); };
  EXPECT_TRUE(TestService("index", for_each, second).deliver("deposits", Deposited{1}));
  EXPECT_TRUE(TestService("bank", set_up_usual_bank, second).deliver("deposits", Deposited{1}));
}

TEST(ServiceEvents, an_early_event_waits_for_its_predecessor) {
  TestService bank("bank", [](Service& app) {
    app.database({"create table entries (n integer primary key, cents integer not null)"});
    const auto book = [](Deposited deposit, sql::Transaction& tx) -> Task<> {
      co_await tx.execute("insert into entries (cents) values (?)", deposit.cents);
    };
    app.subscribe<Deposited>("deposits", book, {.ordering = events::Ordering::kBySequence});
  });
  EXPECT_TRUE(bank.deliver("deposits", Deposited{2}, "a", {.sequence = 2}));
  EXPECT_EQ(entries_of(bank), Cents{});
  EXPECT_TRUE(bank.deliver("deposits", Deposited{1}, "a", {.sequence = 1}));
  EXPECT_EQ(entries_of(bank), (Cents{1, 2}));
}

TEST(ServiceEvents, a_handler_publishes_without_any_setup_and_the_service_receives_its_own_events) {
  TestService bank("bank", [](Service& app) {
    set_up_usual_bank(app);
    app.post("/deposits", [&app](http::FromJson<Deposited> deposit) { return app.publish("deposits", *deposit); });
  });
  EXPECT_EQ(bank.post("/deposits", R"({"cents":7})").status, 204);
  EXPECT_EQ(bank.wait_for_events<Booked>("bookings", 1).at(0).cents, 7);
}

TEST(ServiceEvents, an_invalid_subscription_stops_the_service) {
  try {
    TestService bank("bank", [](Service& app) { set_up_bank(app, "no spaces", "bookings"); });
    (void)bank.deliver("deposits", Deposited{1});
    ADD_FAILURE() << "the service kept running";
  } catch (const std::runtime_error& error) {
    EXPECT_TRUE(std::string_view(error.what()).contains("invalid topic name")) << error.what();
  }
}

TEST(ServiceEvents, events_and_plain_records_pass_through_a_broker) {
  kafka::testing::Cluster cluster;
  const std::string deposits = cluster.new_topic("deposits", 1);
  const std::string bookings = cluster.new_topic("bookings", 1);
  std::atomic<std::int64_t> audited = 0;
  const auto set_up = [&](Service& app) {
    set_up_bank(app, deposits, bookings);
    app.subscribe<Booked>(bookings, [&audited](Booked booked) -> Task<> {
      audited += booked.cents;
      co_return;
    });
  };
  TestService bank("bank", set_up, {.arguments = {"--kafka", cluster.brokers()}});
  const Result<> ended = bank.run([&]() -> Task<> {
    co_await bank.app().publish(deposits, Deposited{1}, "a");
    const auto producer = co_await kafka::Producer::create({.connection = cluster.connection()});
    (void)co_await producer->send({.topic = deposits, .key = "a", .value = R"({"cents":20})"});
    co_await eventually([&] { return audited == 21; });
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
  EXPECT_EQ(entries_of(bank), (Cents{1, 20}));
}

}  // namespace
}  // namespace skerry::testing
