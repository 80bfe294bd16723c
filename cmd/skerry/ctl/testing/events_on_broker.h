// SPDX-License-Identifier: Apache-2.0
//
// The fixture of the tests that run buses on the platform's broker.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <mutex>
#include <optional>
#include <set>

#include "platform/kafka/server.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/events/bus.h"
#include "skerry/events/schemas.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/internal/partitioner.h"
#include "skerry/kafka/producer.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/telemetry/telemetry.h"
#include "skerry/testing/eventually.h"

namespace skerry::cmd::events_on_broker_test {

using namespace std::chrono_literals;
using events::Bus;
using Texts = std::vector<std::string>;

struct Paid {
  std::string order;
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(Paid, (), (order, cents))

struct PaidWithoutCents {
  std::string order;
  static constexpr std::string_view kEventType = "Paid";
};
BOOST_DESCRIBE_STRUCT(PaidWithoutCents, (), (order))

struct PaidWithCentsRenamed {
  std::string order;
  int amount = 0;
  static constexpr std::string_view kEventType = "Paid";
};
BOOST_DESCRIBE_STRUCT(PaidWithCentsRenamed, (), (order, amount))

struct Noted {
  std::optional<std::string> note;
};
BOOST_DESCRIBE_STRUCT(Noted, (), (note))

struct NotedWithTag {
  std::optional<std::string> note;
  std::optional<std::string> tag;
  static constexpr std::string_view kEventType = "Noted";
};
BOOST_DESCRIBE_STRUCT(NotedWithTag, (), (note, tag))

class KeptLog final : public telemetry::LogSink {
 public:
  void write(std::string_view line) override {
    const std::lock_guard lock(mutex_);
    lines_.emplace_back(line);
  }
  std::ptrdiff_t count(std::string_view text) {
    const std::lock_guard lock(mutex_);
    return std::ranges::count_if(lines_, [text](const std::string& line) { return line.contains(text); });
  }

 private:
  std::mutex mutex_;
  Texts lines_;
};

template <class Condition>
Task<> until(Condition condition, std::source_location caller = std::source_location::current()) {
  return skerry::testing::eventually(std::move(condition), {.poll_interval = 20ms}, caller);
}

/// Runs the body beside the task, then cancels the task.
inline Task<> beside(std::function<Task<>()> task, std::function<Task<>()> body) {
  const Result<> ended = co_await with_scope([&](Scope& scope) -> Task<> {
                           scope.go(task);
                           co_await body();
                           scope.cancel();
                         }).result();
  if (ended.error().code() != Code::kCancelled) co_await ended.error();
}

/// A key of this partition of two.
inline std::string key_of_partition(std::int32_t partition) {
  std::string key = "k";
  while (kafka::internal::partition_for_key(key, 2) != partition) key += 'k';
  return key;
}

class EventsOnBroker : public ::testing::Test {
 protected:
  /// Runs the body on one worker, with the topic "orders".
  void run(const std::function<Task<>()>& body, const std::string& max_message_bytes = "1000000") {
    auto sink = std::make_unique<KeptLog>();
    log_ = sink.get();
    telemetry::Telemetry telemetry({.log = {.sink = std::move(sink)}});
    metrics_ = &telemetry.metrics();
    Runtime runtime({.workers = 1});
    const Result<> ended = runtime.run([&]() -> Task<> {
      const telemetry::AttachTelemetry attached(telemetry);
      platform::kafka::ServerOptions options{.data_directory = directory_.path("kafka"),
                                             .listen = *net::Address::from_ip("127.0.0.1", 0)};
      options.groups.initial_rebalance_delay = 0ms;
      const auto server = co_await platform::kafka::Server::open(std::move(options));
      Result<> outcome;
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return server->run(); });
        broker_ = server->address().to_string();
        outcome = co_await with_clients(body, max_message_bytes).result();
        co_await server->stop(5s);
      });
      co_await std::move(outcome);
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }

  Task<std::unique_ptr<Bus>> bus(std::string source, sql::Database* database = nullptr) {
    events::BusOptions options{.brokers = broker_, .source = std::move(source), .database = database};
    options.outbox.max_retry = 200ms;
    options.properties = properties_;
    options.properties["heartbeat.interval.ms"] = "100";
    return Bus::create(std::move(options));
  }
  /// Runs the body beside a second broker, which requires a login and keeps its address and data from call to call.
  Task<> with_secured_broker(kafka::Properties passwords, std::function<Task<>()> body) {
    platform::kafka::ServerOptions options{.data_directory = directory_.path("secured"), .listen = secured_};
    options.groups.initial_rebalance_delay = 0ms;
    options.default_partitions = 1;
    options.sasl = {.required = true, .passwords = std::move(passwords)};
    const auto server = co_await platform::kafka::Server::open(std::move(options));
    secured_ = server->address();
    broker_ = secured_.to_string();
    Result<> outcome;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return server->run(); });
      outcome = co_await body().result();
      co_await server->stop(5s);
    });
    co_await std::move(outcome);
  }
  /// Runs the body beside a member of the group "order" that reads T.
  template <class T>
  Task<> with_subscriber(std::function<Task<>()> body) {
    const auto member = co_await bus("order");
    member->subscribe<T>("orders", "order", [](T) -> Task<> { co_return; });
    co_await beside([&] { return member->run(); }, std::move(body));
  }
  /// Waits until the recorded entries of the role have these numbers of fields.
  Task<> until_recorded(events::SchemaRole role, std::multiset<std::size_t> wanted) {
    events::Schemas schemas(*producer_, *admin_);
    co_await until([&]() -> Task<bool> {
      std::multiset<std::size_t> found;
      const std::vector<events::SchemaEntry> entries = co_await schemas.list();
      for (const events::SchemaEntry& entry : entries) {
        if (entry.role == role) found.insert(entry.schema.fields.size());
      }
      co_return found == wanted;
    });
  }
  Task<> record(events::SchemaRole role, std::string owner, events::EventSchema schema) {
    events::Schemas schemas(*producer_, *admin_);
    events::SchemaEntry entry{"orders", role, std::move(owner), std::move(schema)};
    co_await schemas.add(std::move(entry));
  }
  Task<> until_committed(std::int64_t offset) {
    const kafka::TopicPartition first{"orders", 0};
    co_await until([&]() -> Task<bool> {
      const auto commits = co_await admin_->committed("order");
      const auto found = std::ranges::find(commits, first, &kafka::PartitionOffset::partition);
      co_return found != commits.end() && found->offset == offset;
    });
  }
  Task<> until_members(std::size_t count) {
    co_await until([&]() -> Task<bool> {
      const kafka::GroupDescription group = co_await admin_->describe_group("order");
      co_return group.state == "Stable" && group.members.size() == count;
    });
  }
  /// Writes a record and its dead letter, whose original is gone if `lost`.
  Task<> write_letter(std::string key, std::size_t bytes, bool truncated, bool lost = false, bool key_held = false) {
    kafka::Record record{.topic = "orders", .partition = 0, .key = std::move(key), .value = std::string(bytes, 'x')};
    record.timestamp = std::chrono::floor<std::chrono::milliseconds>(system_now());
    record.offset = (co_await producer_->send(record)).offset;
    const events::DeathCertificate death{.position = events::position_of(record),
                                         .timestamp = record.timestamp - (lost ? 1h : 0h),
                                         .group = "order",
                                         .key_held = key_held};
    kafka::Record letter = events::bury(std::move(record), death);
    if (truncated) letter = events::truncate_letter(std::move(letter));
    co_await producer_->prepare(letter.topic);
    co_await producer_->send(std::move(letter));
  }
  /// Writes a Noted with this data, and its source as the key.
  Task<> write_noted(std::string source, std::string json, std::chrono::seconds age) {
    auto event = co_await events::make_event(Noted{}, source, source, {.topic = "orders"});
    kafka::Record record = events::internal::to_record(std::move(event));
    record.value = std::move(json);
    record.timestamp = std::chrono::floor<std::chrono::milliseconds>(system_now()) - age;
    co_await producer_->send(std::move(record));
  }
  /// Adds a second partition, and writes a record with this key there.
  Task<> grow_with(std::string key) {
    co_await admin_->add_partitions("orders", 2);
    const kafka::ProducerOptions options{.connection = {.brokers = broker_}};
    producer_ = co_await kafka::Producer::create(options);
    const kafka::Record record{.topic = "orders", .partition = 1, .key = std::move(key), .value = "x"};
    co_await producer_->send(record);
  }
  Task<Texts> keys_in(std::string topic) {
    Texts keys;
    const auto records = co_await admin_->read_range({std::move(topic), 0}, 0, 100);
    for (const kafka::Record& record : records) keys.push_back(record.key.value_or(""));
    co_return keys;
  }

  disk::TemporaryDirectory directory_;
  sql::TestDatabases databases_;
  KeptLog* log_ = nullptr;
  telemetry::Metrics* metrics_ = nullptr;
  std::string broker_;
  kafka::Properties properties_;
  std::shared_ptr<kafka::Admin> admin_;
  std::shared_ptr<kafka::Producer> producer_;

 private:
  net::Address secured_ = *net::Address::from_ip("127.0.0.1", 0);

  Task<> with_clients(std::function<Task<>()> body, std::string max_message_bytes) {
    const kafka::AdminOptions reading{.connection = {.brokers = broker_}};
    const kafka::ProducerOptions writing{.connection = reading.connection,
                                         .max_record_bytes = events::kMaxDeadLetterBytes};
    admin_ = co_await kafka::Admin::create(reading);
    producer_ = co_await kafka::Producer::create(writing);
    const kafka::TopicSpec orders{.name = "orders", .config = {{"max.message.bytes", std::move(max_message_bytes)}}};
    co_await admin_->ensure_topic(orders);
    Result<> ended = co_await body().result();
    admin_.reset();
    producer_.reset();
    co_await std::move(ended);
  }
};

}  // namespace skerry::cmd::events_on_broker_test
