// SPDX-License-Identifier: Apache-2.0
#include "platform/operations/events/broker_survey.h"

#include <boost/json/array.hpp>
#include <gtest/gtest.h>

#include "platform/kafka/server.h"
#include "platform/operations/events/event_routes.h"
#include "platform/operations/events/message_browser.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/kafka/internal/topic_changes.h"
#include "skerry/kafka/producer.h"
#include "skerry/queue/internal/layout.h"

namespace skerry::platform {
namespace {

BrokerSurvey survey_of_two_topics() {
  BrokerSurvey survey;
  for (const char* name : {"new", "old"}) {
    survey.topics.push_back({{name, {{0, 0, {}, {}}, {1, 0, {}, {}}}}, {{5, 10}, {0, 3}}});
  }
  return survey;
}

TEST(GroupPositions, count_uncommitted_and_expired_partitions_from_their_first_record) {
  const skerry::kafka::GroupDescription empty{"g", "Empty", {}};
  EXPECT_EQ((SurveyedGroup{empty, positions_of(survey_of_two_topics(), empty, {{{"old", 0}, 8}})}).lag(), 2 + 3);
  EXPECT_EQ((SurveyedGroup{empty, positions_of(survey_of_two_topics(), empty, {{{"old", 0}, 1}})}).lag(), 5 + 3);
  EXPECT_EQ((SurveyedGroup{empty, positions_of(survey_of_two_topics(), empty, {{{"old", 0}, 11}})}).lag(), 0 + 3);
}

TEST(GroupPositions, leave_out_topics_that_the_members_no_longer_read) {
  const skerry::kafka::GroupDescription stable{"g", "Stable", {{"m1", "client", "host", {{"new", 0}, {"new", 1}}}}};
  const std::vector<GroupPosition> positions = positions_of(survey_of_two_topics(), stable, {{{"old", 0}, 8}});
  ASSERT_EQ(positions.size(), 2U);
  EXPECT_EQ(positions[1].partition, (skerry::kafka::TopicPartition{"new", 1}));
  EXPECT_EQ(positions[1].member, "m1");
}

class OnTheBroker : public ::testing::Test {
 protected:
  /// Runs the body against a broker with the topic `orders`, which the group `risk` reads from offset 0.
  void run(std::function<Task<>()> body) {
    const Result<> ended = Runtime({.workers = 1}).run([&]() -> Task<> {
      const platform::kafka::ServerOptions options{.data_directory = directory_.path("kafka"),
                                                   .listen = *net::Address::from_ip("127.0.0.1", 0)};
      auto server = co_await platform::kafka::Server::open(options);
      Result<> outcome;
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return server->run(); });
        connection_.brokers = server->address().to_string();
        outcome = co_await with_clients(body).result();
        co_await server->stop(std::chrono::seconds(5));
      });
      co_await std::move(outcome);
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  Task<> publish(std::chrono::minutes age, std::int32_t partition = 0, std::string topic = "orders") {
    skerry::kafka::Record record{.topic = topic, .partition = partition, .value = std::to_string(age.count())};
    record.timestamp = std::chrono::floor<std::chrono::milliseconds>(system_now() - age);
    (void)co_await producer_->send(std::move(record));
  }
  Task<> commit(std::int64_t offset) { return admin_->set_committed("risk", {{{"orders", 0}, offset}}); }
  Task<> add_queue(std::string name) {
    for (const queue::internal::NamedLane& lane : queue::internal::lanes_of(name)) {
      const skerry::kafka::TopicSpec topic{.name = lane.name, .partitions = 1};
      co_await admin_->ensure_topic(topic);
      const std::vector<skerry::kafka::PartitionOffset> start{{{lane.name, 0}, 0}};
      co_await admin_->set_committed(queue::internal::worker_group(name), start);
    }
  }
  Task<> delete_before(std::int64_t offset) {
    return skerry::kafka::internal::delete_records_before(admin_->options(), {"orders", 0}, offset);
  }
  std::shared_ptr<BrokerAccess> access() {
    return std::make_shared<BrokerAccess>([this] { return BrokerSession::open(connection_, nullptr); });
  }
  static Task<std::string> describe(EventRoutes& routes) {
    const Problems problems = co_await routes.problems();
    co_return problems.empty() ? std::string() : problems[0].title + ": " + problems[0].cause;
  }
  /// Returns the values of a page, and moves the query on to the next one.
  Task<std::string> browse(MessageQuery& query) {
    MessageTypes types(nullptr);
    const boost::json::object page = co_await browse_messages(*admin_, types, "orders", query);
    query.before = std::string(page.at("older").as_string());
    std::string values;
    for (const boost::json::value& message : page.at("messages").as_array()) {
      values += std::string(message.at("data").at("text").as_string());
    }
    co_return values;
  }

 private:
  Task<> with_clients(std::function<Task<>()> body) {
    const skerry::kafka::AdminOptions reading{.connection = connection_};
    const skerry::kafka::ProducerOptions writing{.connection = connection_};
    const skerry::kafka::TopicSpec topic{.name = "orders", .partitions = 3};
    admin_ = co_await skerry::kafka::Admin::create(reading);
    producer_ = co_await skerry::kafka::Producer::create(writing);
    co_await admin_->ensure_topic(topic);
    co_await commit(0);
    co_await body();
    co_await producer_->close();
    co_await admin_->close();
  }

  disk::TemporaryDirectory directory_;
  skerry::kafka::ConnectionOptions connection_;
  std::shared_ptr<skerry::kafka::Admin> admin_;
  std::shared_ptr<skerry::kafka::Producer> producer_;
};

TEST_F(OnTheBroker, a_group_without_members_is_a_problem_unless_it_is_scaled_to_zero) {
  run([this]() -> Task<> {
    EventRoutes fixed(access(), {});
    EventRoutes scaled(access(), {"risk"});
    std::string text = co_await describe(fixed);
    EXPECT_EQ(text, "");
    // In the future, so that the event is not overdue however slow the test is.
    co_await publish(std::chrono::minutes(-10));
    text = co_await describe(fixed);
    EXPECT_EQ(text, "The consumer group risk has no member: 1 event waiting in orders");
    text = co_await describe(scaled);
    EXPECT_EQ(text, "");
    co_await fixed.stop();
    co_await scaled.stop();
  });
}

TEST_F(OnTheBroker, events_that_were_deleted_unread_are_a_problem) {
  run([this]() -> Task<> {
    for (int i = 0; i < 3; ++i) co_await publish(std::chrono::minutes(0));
    co_await commit(1);
    co_await delete_before(3);
    EventRoutes routes(access(), {"risk"});
    const std::string text = co_await describe(routes);
    EXPECT_TRUE(text.starts_with("The consumer group risk has lost events: the broker deleted up to 2 events")) << text;
    co_await routes.stop();
  });
}

TEST_F(OnTheBroker, old_events_are_a_problem_by_their_age_however_the_lag_moves) {
  run([this]() -> Task<> {
    EventRoutes routes(access(), {"risk"});
    for (const int age : {60, 60, 10, 0}) co_await publish(std::chrono::minutes(age));
    std::string text = co_await describe(routes);
    EXPECT_TRUE(
        text.starts_with("The consumer group risk is not catching up: 4 events waiting in orders, the oldest for 6"))
        << text;
    co_await commit(1);
    text = co_await describe(routes);
    EXPECT_TRUE(text.contains("is not catching up: 3 events")) << text;
    co_await commit(2);
    text = co_await describe(routes);
    EXPECT_TRUE(text.contains("is catching up: 2 events")) << text;
    co_await commit(4);
    text = co_await describe(routes);
    EXPECT_EQ(text, "");
    co_await routes.stop();
  });
}

TEST_F(OnTheBroker, a_queue_is_behind_if_a_task_that_is_due_has_waited_long) {
  run([this]() -> Task<> {
    EventRoutes routes(access(), {queue::internal::worker_group("mail")});
    co_await add_queue("mail");
    co_await publish(std::chrono::minutes(10), 0, "mail.delay-1000s");
    std::string text = co_await describe(routes);
    EXPECT_EQ(text, "");
    co_await publish(std::chrono::minutes(10), 0, "mail");
    text = co_await describe(routes);
    EXPECT_TRUE(text.starts_with("The queue mail is behind: 1 task waiting, the oldest for 1")) << text;
    co_await routes.stop();
  });
}

TEST(EventProblems, a_broker_without_topics_gets_no_connection) {
  const auto refuse = []() -> Task<std::shared_ptr<BrokerSession>> { co_return Error::unavailable("connected"); };
  for (const bool has_topics : {false, true}) {
    EventRoutes routes(std::make_shared<BrokerAccess>(refuse), {}, [has_topics] { return has_topics; });
    EXPECT_EQ(Runtime({.workers = 1}).run([&] { return routes.problems(); }).has_value(), !has_topics);
  }
}

TEST_F(OnTheBroker, pages_of_messages_merge_the_partitions_newest_first) {
  run([this]() -> Task<> {
    int age = 8;
    for (const std::int32_t partition : {2, 0, 0, 0, 0, 1, 0, 1})
      co_await publish(std::chrono::minutes(age--), partition);
    MessageQuery query{.limit = 3};
    std::string pages = co_await browse(query);
    // A new message does not shift the later pages.
    co_await publish(std::chrono::minutes(0), 1);
    while (!query.before.empty()) {
      const std::string page = co_await browse(query);
      pages += " " + page;
    }
    EXPECT_EQ(pages, "123 456 78");
    query.partition = 1;
    pages = co_await browse(query);
    EXPECT_EQ(pages, "013");
  });
}

}  // namespace
}  // namespace skerry::platform
