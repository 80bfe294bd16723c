// SPDX-License-Identifier: Apache-2.0
//
// One contract for the Kafka clients: each case runs against the model, and against librdkafka with the real broker.
#include "platform/kafka/server.h"
#include "platform/simulator_engine/testing/small_system.h"
#include "skerry/async/race.h"
#include "skerry/async/timeout.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/kafka/admin.h"
#include "skerry/kafka/consumer.h"
#include "skerry/kafka/producer.h"

namespace skerry::platform::simulator {
namespace {

namespace client = skerry::kafka;
using Offsets = std::vector<client::PartitionOffset>;
using Partitions = std::vector<client::TopicPartition>;

const client::TopicPartition kFirst{"t", 0};
const client::TopicPartition kSecond{"t", 1};

/// The topic "t" exists, with two partitions.
struct Clients {
  client::ConnectionOptions connection;
  std::shared_ptr<client::Admin> admin;
  std::shared_ptr<client::Producer> producer;

  Task<client::Delivery> send(std::int32_t partition, std::string value) const {
    return producer->send({.topic = "t", .partition = partition, .value = std::move(value)});
  }
  Task<std::shared_ptr<client::Consumer>> join(std::string topic = "t") const {
    return client::Consumer::create({.connection = connection,
                                     .group = "g",
                                     .topics = {std::move(topic)},
                                     .heartbeat_interval = 100ms,
                                     .revoke_limit = 100s,
                                     .close_limit = 100s});
  }
};

template <class T>
Task<T> next(std::shared_ptr<client::Consumer> consumer) {
  const std::optional<client::Incoming> incoming = co_await consumer->receive();
  if (!incoming || !std::holds_alternative<T>(*incoming)) co_return Error::internal("another item was expected");
  co_return std::get<T>(*incoming);
}

template <class T>
Task<> expect_code(Task<T> call, Code code, std::source_location place = std::source_location::current()) {
  const Result<T> ended = co_await std::move(call).result();
  EXPECT_EQ(ended ? "no error" : code_name(ended.error().code()), code_name(code)) << "in line " << place.line();
}

template <class T>
Task<> expect_result(Task<T> call, std::type_identity_t<T> value,
                     std::source_location place = std::source_location::current()) {
  const T found = co_await std::move(call);
  EXPECT_EQ(found, value) << "in line " << place.line();
}

Task<std::string> next_value(std::shared_ptr<client::Consumer> consumer) {
  co_return (co_await next<client::Record>(consumer)).value.value_or("");
}

Task<> leave(std::shared_ptr<client::Consumer> consumer) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&] { return consumer->close(); });
    while (const std::optional<client::Incoming> incoming = co_await consumer->receive()) {
      if (const auto* revoked = std::get_if<client::Revoked>(&*incoming)) consumer->confirm(*revoked);
    }
  });
}

class KafkaContract : public ::testing::TestWithParam<std::string> {
 protected:
  using Case = std::function<Task<>(Clients)>;

  static Task<> with_clients(std::string brokers, Case body) {
    Clients clients{{.brokers = std::move(brokers),
                     .client_id = "contract",
                     .properties = {{"topic.metadata.refresh.interval.ms", "200"}}}};
    clients.admin = co_await client::Admin::create({clients.connection, 60s});
    clients.producer = co_await client::Producer::create({clients.connection});
    co_await clients.admin->create_topic({"t", 2});
    co_await with_timeout(200s, body(clients));
    co_await clients.producer->close();
    co_await clients.admin->close();
    co_await expect_code(clients.send(0, "late"), Code::kFailedPrecondition);
    co_await expect_code(clients.admin->topics(), Code::kFailedPrecondition);
  }

  static void holds(const Case& body) {
    if (GetParam() == "model") {
      sim::System system = system_that(add_mark, nullptr, {.max_faults = 0});
      system.users(1, [&](World& world, int) { return with_clients(world.app().kafka(), body); });
      EXPECT_TRUE(passes(sim::search(system, {.seeds = 5})));
      return;
    }
    const disk::TemporaryDirectory data;
    const Result<> ended = Runtime({.workers = 1}).run([&]() -> Task<> {
      const auto server = co_await platform::kafka::Server::open({data.path(), *net::Address::from_ip("127.0.0.1", 0)});
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&] { return server->run(); });
        Result<> held = co_await with_clients(server->address().to_string(), body).result();
        co_await server->stop(10s);
        co_await std::move(held);
      });
    });
    EXPECT_TRUE(ended) << ended.error().to_string();
  }
};

INSTANTIATE_TEST_SUITE_P(, KafkaContract, ::testing::Values("model", "real"),
                         [](const auto& one) { return one.param; });

TEST_P(KafkaContract, topics_are_created_once_and_only_grow) {
  holds([](Clients clients) -> Task<> {
    client::Admin& admin = *clients.admin;
    co_await expect_code(admin.create_topic({"t"}), Code::kAlreadyExists);
    co_await expect_code(admin.create_topic({"no spaces"}), Code::kInvalidArgument);
    co_await expect_code(admin.add_partitions("t", 2), Code::kInvalidArgument);
    co_await expect_code(admin.add_partitions("other", 2), Code::kNotFound);
    co_await expect_code(admin.watermarks({"other", 0}), Code::kNotFound);
    co_await expect_code(admin.watermarks({"t", 9}), Code::kInvalidArgument);
    co_await admin.add_partitions("t", 3);
    co_await clients.producer->send({.topic = "new"});
    for (const auto& [name, partitions] : {std::pair("t", 3U), std::pair("new", 1U)}) {
      const client::TopicDescription topic = co_await admin.topic(name);
      EXPECT_EQ(topic.partitions.size(), partitions);
    }
  });
}

TEST_P(KafkaContract, records_keep_their_content_and_follow_their_key) {
  holds([](Clients clients) -> Task<> {
    const auto now = std::chrono::floor<std::chrono::milliseconds>(system_now());
    std::vector<client::Record> sent;
    for (int i = 0; i < 3; ++i) {
      client::Record& record = sent.emplace_back(
          client::Record{.topic = "t", .key = "foobar", .headers = {{"h", "1"}, {"h", ""}}, .timestamp = now + i * 1s});
      if (i > 0) record.value = "";
      co_await expect_result(clients.producer->send(record), {kFirst, i});
      record.partition = 0;
      record.offset = i;
    }
    co_await expect_result(clients.admin->read_range(kFirst, 0, 99), sent);
    co_await expect_result(clients.admin->read_range(kFirst, 1, 99, {.max_records = 1}), {sent[1]});
    co_await expect_result(clients.admin->all_watermarks({kSecond, kFirst}), {{0, 0}, {0, 3}});
    co_await expect_result(clients.admin->offset_at(kFirst, now + 500ms), 1);
    co_await expect_result(clients.admin->offset_at(kFirst, now + 9s), 3);
    co_await expect_code(clients.send(9, ""), Code::kInvalidArgument);
    co_await expect_code(clients.send(0, std::string(2'000'000, 'x')), Code::kResourceExhausted);
  });
}

TEST_P(KafkaContract, the_next_member_continues_at_the_commit) {
  holds([](Clients clients) -> Task<> {
    for (const char* value : {"a", "b"}) co_await clients.send(0, value);
    auto consumer = co_await clients.join();
    co_await expect_result(next<client::Assigned>(consumer), {{kFirst, kSecond}});
    for (const char* value : {"a", "b"}) co_await expect_result(next_value(consumer), value);
    co_await consumer->commit({{kFirst, 1, "note"}});
    co_await expect_result(consumer->committed({kFirst, kSecond}), Offsets{{kFirst, 1, "note"}, {kSecond, -1}});
    EXPECT_EQ(consumer->lag().at(0).lag, 1);
    co_await expect_result(clients.admin->group_clients("g", 60s), {"contract"});
    co_await expect_code(clients.admin->set_committed("g", {{kFirst, 0}}), Code::kFailedPrecondition);
    co_await leave(consumer);
    co_await expect_result(clients.admin->committed("g"), Offsets{{kFirst, 1, "note"}});
    consumer = co_await clients.join();
    co_await next<client::Assigned>(consumer);
    co_await expect_result(next_value(consumer), "b");
    co_await leave(consumer);
  });
}

TEST_P(KafkaContract, a_rebalance_revokes_everything_and_waits_for_the_last_commit) {
  holds([](Clients clients) -> Task<> {
    const auto first = co_await clients.join();
    co_await next<client::Assigned>(first);
    const auto second = co_await clients.join();
    const client::Revoked revoked = co_await next<client::Revoked>(first);
    EXPECT_EQ(revoked.partitions, (Partitions{kFirst, kSecond}));
    EXPECT_FALSE(revoked.lost);
    for (int i = 0; i < 4; ++i) co_await clients.send(i % 2, i < 2 ? "done" : "open");
    co_await first->commit({{kFirst, 1}, {kSecond, 1}});
    EXPECT_EQ(second->assignment(), Partitions());
    first->confirm(revoked);
    for (const auto& member : {first, second}) {
      const client::Assigned assigned = co_await next<client::Assigned>(member);
      EXPECT_EQ(assigned.partitions.size(), 1U);
      co_await expect_result(next_value(member), "open");
    }
    co_await expect_code(first->commit({{second->assignment().at(0), 2}}), Code::kAborted);
    const client::GroupDescription group = co_await clients.admin->describe_group("g");
    EXPECT_EQ(std::pair(group.state, group.members.size()), std::pair(std::string("Stable"), std::size_t{2}));
    co_await leave(second);
    first->confirm(co_await next<client::Revoked>(first));
    co_await expect_result(next<client::Assigned>(first), {{kFirst, kSecond}});
    co_await leave(first);
  });
}

TEST_P(KafkaContract, a_pause_loses_nothing_and_a_seek_starts_again) {
  holds([](Clients clients) -> Task<> {
    const auto consumer = co_await clients.join();
    co_await next<client::Assigned>(consumer);
    consumer->pause({kFirst});
    co_await clients.send(0, "held");
    co_await clients.send(1, "free");
    co_await expect_result(next_value(consumer), "free");
    consumer->resume({kFirst});
    co_await expect_result(next_value(consumer), "held");
    EXPECT_EQ(consumer->seek({{{"t", 7}, 0}}).error().code(), Code::kAborted);
    co_await consumer->seek({{kSecond, 0}});
    co_await expect_result(next<client::Assigned>(consumer), {{kSecond}});
    co_await expect_result(next_value(consumer), "free");
    co_await leave(consumer);
  });
}

TEST_P(KafkaContract, a_member_waits_for_its_topic) {
  holds([](Clients clients) -> Task<> {
    const auto consumer = co_await clients.join("later");
    co_await clients.producer->send({.topic = "later", .value = "a"});
    co_await expect_result(next<client::Assigned>(consumer), {Partitions{{"later", 0}}});
    co_await expect_result(next_value(consumer), "a");
    co_await leave(consumer);
  });
}

}  // namespace
}  // namespace skerry::platform::simulator
