// SPDX-License-Identifier: Apache-2.0
//
// The fixture of the subscription tests: a database, a simulated Kafka with the topic "orders", and members of the
// group "payment".
#pragma once

#include <google/protobuf/wrappers.pb.h>
#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/events/storage/wall_clock.h"
#include "skerry/events/subscriber/subscriber.h"
#include "skerry/events/testing/simulated_kafka.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/eventually.h"

namespace skerry::events::testing {

using skerry::testing::eventually;
using namespace std::chrono_literals;
using google::protobuf::Int64Value;
using google::protobuf::StringValue;

class Bench {
 public:
  Bench(sql::Database& of, telemetry::Telemetry& to)
      : database(of), store(of, "payment"), metrics(to.metrics()), registry(to.metrics()), telemetry(to) {
    kafka.create("orders", 2);
    kafka.create(retry_topic("orders", "payment"), 2);
    options.retry = {.max_attempts = 3, .first = std::chrono::milliseconds(1), .max = std::chrono::milliseconds(2)};
    subscriber_options.tick = std::chrono::milliseconds(5);
    subscriber_options.commit_interval = std::chrono::milliseconds(1);
  }

  /// Call before the first member.
  template <class T, class H>
  void on(H handler) {
    handlers.push_back(internal::erase<T>(std::move(handler)));
  }

  internal::GroupParts parts(std::string group = "payment") {
    internal::TopicSubscription topic{.options = options, .handlers = {}};
    for (const internal::ErasedHandler& handler : handlers) topic.handlers.emplace(handler.type, handler);
    return {.group = std::move(group),
            .topics = {{"orders", topic}},
            .store = with_database ? &store : nullptr,
            .bury = [this](kafka::Record record) { return keep(std::move(record)); },
            .metrics = &metrics};
  }

  /// Runs the body concurrently with a member, then stops the member gracefully.
  Task<> with_member(std::function<Task<>()> body) {
    internal::GroupHandler handler(parts());
    internal::Subscriber subscriber(kafka.join(), handler, subscriber_options);
    Channel<bool> stop(1);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return subscriber.run(stop); });
      co_await body();
      stop.close();
    });
  }

  /// Runs the body concurrently with a member, then crashes the member.
  Task<> with_dying_member(std::function<Task<>()> body) {
    internal::GroupHandler handler(parts());
    internal::Subscriber subscriber(kafka.join(), handler, subscriber_options);
    const Result<> died = co_await with_scope([&](Scope& scope) -> Task<> {
                            scope.go([&] { return subscriber.run(Channel<bool>(1)); });
                            const Result<> ended = co_await body().result();
                            EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
                            scope.cancel();
                          }).result();
    EXPECT_FALSE(died.has_value());
  }

  template <class M>
  kafka::Record record(const M& message, std::string key, PublishOptions publish_options = {}) {
    publish_options.topic = "orders";
    auto event = make_event(message, "order", std::move(key), std::move(publish_options));
    EXPECT_TRUE(event.has_value());
    kafka::Record made = internal::to_record(*std::move(event));
    made.timestamp = std::chrono::floor<std::chrono::milliseconds>(system_now());
    return made;
  }
  void publish(const std::string& text, std::string key, PublishOptions publish_options = {}) {
    StringValue message;
    message.set_value(text);
    kafka.append(record(message, std::move(key), std::move(publish_options)));
  }

  /// Sends a result of redriven(), discarded() or key_release() through the retry topic.
  void instruct(kafka::Record record) {
    record.topic = retry_topic("orders", "payment");
    record.timestamp = std::chrono::floor<std::chrono::milliseconds>(system_now());
    kafka.append(std::move(record));
  }
  /// Requests a replay of both partitions from this offset, or cancels it.
  void replay(const std::string& id, std::int64_t from = 0, bool cancel = false) {
    for (std::int32_t partition = 0; partition < 2; ++partition) {
      const auto end = static_cast<std::int64_t>(kafka.log({"orders", partition}).size());
      const internal::ReplayName name{.id = id, .requested_ms = internal::now_ms(), .partitions = 2};
      instruct(internal::request_record({"orders", "payment", cancel, name, 0, std::min(from, end), end}, partition));
    }
  }

  Task<> until_all_committed() {
    return eventually([this] { return kafka.all_committed(); });
  }
  double count(std::string_view fate) { return metrics.handled.with({"orders", "payment", fate}).value(); }

  sql::Database& database;
  internal::GroupStore store;
  internal::EventMetrics metrics;
  telemetry::Metrics& registry;
  telemetry::Telemetry& telemetry;
  SimulatedKafka kafka;
  SubscribeOptions options;
  internal::SubscriberOptions subscriber_options;
  bool with_database = true;
  std::vector<internal::ErasedHandler> handlers;
  std::vector<kafka::Record> buried;
  int failing_burials = 0;

 private:
  Task<> keep(kafka::Record record) {
    if (failing_burials > 0) {
      --failing_burials;
      co_await Error::unavailable("no broker");
    }
    record.partition = 0;
    record.offset = static_cast<std::int64_t>(buried.size());
    buried.push_back(std::move(record));
  }
};

class EventsTest : public ::testing::Test {
 protected:
  /// Runs body(bench), a Task, on one worker. An error fails the test.
  template <class F>
  void run(F body, const std::string& file = "events.db") {
    telemetry::Telemetry telemetry({.log = {.target = telemetry::LogTarget::kNone}});
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&]() -> Task<> {
      telemetry::AttachTelemetry attached(telemetry);
      auto database = co_await databases_.open(file);
      Bench bench(*database, telemetry);
      co_await bench.store.create_tables();
      co_await sql::create_test_tables(*database, "create table seen (n {serial}, value text) {strict}");
      co_await body(bench);
    });
    EXPECT_TRUE(ended.has_value()) << ended.error().to_string();
  }

  disk::TemporaryDirectory folder_;
  sql::TestDatabases databases_;
};

/// A handler that writes the message's text into the table `seen`.
inline Task<> see(StringValue message, EventContext, sql::Transaction& tx) {
  co_await tx.execute("insert into seen (value) values (?)", message.value());
}
inline Task<std::vector<std::string>> all_seen(sql::Executor& executor) {
  return executor.query<std::string>("select value from seen order by n");
}

}  // namespace skerry::events::testing
