// SPDX-License-Identifier: Apache-2.0
//
// Tests a producer whose brokers are down, are slow or reject requests.
#include "skerry/async/go.h"
#include "skerry/async/timeout.h"
#include "skerry/kafka/internal/record_sender.h"
#include "skerry/kafka/producer/core.h"
#include "skerry/kafka/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry::kafka {
namespace {

using namespace std::chrono_literals;
using testing::Api;
using testing::Fault;

class ProducerFault : public ::testing::Test {
 protected:
  testing::Cluster cluster_{testing::Cluster::Kind::kMock};
  const std::string topic_ = cluster_.new_topic("fault", 1);
};

TEST_F(ProducerFault, waits_for_broker_and_reports_outage) {
  cluster_.take_down();
  run([&]() -> Task<> {
    auto producer = co_await make_producer(cluster_);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await send_numbers(producer, {topic_, 0}, 0, 10); });
      co_await eventually([&] { return producer->connection().last_error.has_value(); });
      EXPECT_FALSE(producer->connection().connected);
      EXPECT_EQ(producer->connection().last_error->code(), Code::kUnavailable);
      cluster_.bring_up();
    });
    EXPECT_TRUE(producer->connection().connected);
    EXPECT_EQ(producer->stats().delivered, 10u);
  });
}

TEST_F(ProducerFault, blocks_sends_when_queue_is_full_and_drops_cancelled_ones) {
  cluster_.take_down();
  run([&]() -> Task<> {
    auto producer = co_await Producer::create({.connection = cluster_.connection(), .max_queued_records = 2});
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> { co_await send_numbers(producer, {topic_, 0}, 0, 2); });
      co_await eventually([&] { return producer->stats().queued_records == 2; });
      const Code code = co_await code_of(with_timeout(20ms, producer->send({.topic = topic_, .value = "cancelled"})));
      EXPECT_EQ(code, Code::kDeadlineExceeded);
      EXPECT_EQ(producer->stats().queued_records, 2u);
      cluster_.bring_up();
    });
    co_await producer->send({.topic = topic_, .value = "2"});
    EXPECT_EQ(producer->stats().delivered, 3u);
  });
}

TEST_F(ProducerFault, may_still_deliver_send_cancelled_in_flight) {
  cluster_.take_down();
  run([&]() -> Task<> {
    auto producer = co_await make_producer(cluster_);
    const Code code = co_await code_of(with_timeout(20ms, producer->send({.topic = topic_, .value = "v"})));
    EXPECT_EQ(code, Code::kDeadlineExceeded);
    EXPECT_EQ(producer->stats().queued_records, 1u);
    cluster_.bring_up();
    co_await producer->flush();
    EXPECT_EQ(producer->stats().delivered, 1u);
    EXPECT_EQ(producer->stats().queued_bytes, 0u);
  });
}

TEST_F(ProducerFault, fails_record_after_delivery_timeout) {
  cluster_.take_down();
  run([&]() -> Task<> {
    auto producer = co_await Producer::create({.connection = cluster_.connection(), .delivery_timeout = 300ms});
    const Result<Delivery> sent = co_await producer->send({.topic = topic_, .value = "v"}).result();
    EXPECT_FALSE(sent.has_value());
    EXPECT_EQ(sent.error().code(), Code::kDeadlineExceeded);
    EXPECT_EQ(sent.error().detail("stored"), "no");
    EXPECT_EQ(sent.error().detail("retry"), "yes");
    EXPECT_EQ(sent.error().detail("kafka_error"), "_MSG_TIMED_OUT");
    EXPECT_EQ(producer->stats().failed, 1u);
  });
}

TEST_F(ProducerFault, retries_transient_errors_without_duplicates) {
  cluster_.fail_next(Api::kProduce, {Fault::kNotEnoughReplicas, Fault::kDisconnect, Fault::kRequestTimedOut});
  run([&]() -> Task<> {
    auto producer = co_await make_producer(cluster_);
    auto admin = co_await Admin::create({.connection = cluster_.connection()});
    co_await send_numbers(producer, {topic_, 0}, 0, 100);
    std::vector<std::string> values;
    for (const Record& record : co_await admin->read_range({topic_, 0}, 0, 200)) values.push_back(*record.value);
    EXPECT_EQ(values, numbers(0, 100));
  });
}

TEST_F(ProducerFault, maps_broker_errors) {
  run([&]() -> Task<> {
    auto producer = co_await make_producer(cluster_);
    // The first send establishes the connection and the producer ID.
    co_await producer->send({.topic = topic_, .value = "v"});
    const std::vector<std::pair<Fault, Code>> refusals{{Fault::kMessageTooLarge, Code::kResourceExhausted},
                                                       {Fault::kInvalidRecord, Code::kInvalidArgument}};
    for (const auto& [fault, expected] : refusals) {
      cluster_.fail_next(Api::kProduce, {fault});
      const Code code = co_await code_of(producer->send({.topic = topic_, .value = "v"}));
      EXPECT_EQ(code, expected);
    }
    // The producer keeps working until access to the topic itself is denied.
    co_await producer->send({.topic = topic_, .value = "v"});
    cluster_.fail_next(Api::kProduce, {Fault::kTopicAuthorizationFailed});
    const Code code = co_await code_of(producer->send({.topic = topic_, .value = "v"}));
    EXPECT_EQ(code, Code::kPermissionDenied);
  });
}

TEST_F(ProducerFault, unknown_topic_error_suggests_creating_it) {
  cluster_.refuse_topic("unknown", Fault::kUnknownTopic);
  run([&]() -> Task<> {
    auto producer = co_await Producer::create(
        {.connection = {.brokers = cluster_.brokers(), .properties = {{"topic.metadata.propagation.max.ms", "100"}}}});
    const Result<Delivery> sent = co_await producer->send({.topic = "unknown", .value = "v"}).result();
    EXPECT_FALSE(sent.has_value());
    EXPECT_EQ(sent.error().code(), Code::kNotFound);
    EXPECT_NE(sent.error().message().find("create the topic"), std::string::npos) << sent.error().message();
  });
}

TEST_F(ProducerFault, recovers_from_fatal_error_with_new_producer_id) {
  run([&]() -> Task<> {
    auto core = std::make_shared<internal::ProducerCore>(ProducerOptions{.connection = cluster_.connection()});
    co_await internal::ProducerCore::start(core);
    co_await internal::ProducerCore::send(core, {.topic = topic_, .value = "before"});
    cluster_.take_down();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        const Code code = co_await code_of(internal::ProducerCore::send(core, {.topic = topic_, .value = "under way"}));
        EXPECT_EQ(code, Code::kAborted);
      });
      co_await eventually([&] { return core->stats().queued_records == 1; });
      core->break_instance();
      co_await eventually([&] { return core->stats().failed == 1; });
      cluster_.bring_up();
    });
    co_await internal::ProducerCore::send(core, {.topic = topic_, .value = "after"});
    EXPECT_EQ(core->stats().recreated, 1u);
    EXPECT_EQ(core->stats().delivered, 2u);
    co_await internal::ProducerCore::close(core);
  });
}

TEST_F(ProducerFault, keeps_record_sent_while_acquiring_producer_id) {
  run([&]() -> Task<> {
    auto core = std::make_shared<internal::ProducerCore>(ProducerOptions{.connection = cluster_.connection()});
    co_await internal::ProducerCore::start(core);
    for (int round = 0; round < 5; ++round) {
      core->break_instance();
      co_await internal::ProducerCore::send(core, {.topic = topic_, .value = "between"});
    }
    EXPECT_EQ(core->stats().delivered, 5u);
    EXPECT_EQ(core->stats().failed, 0u);
    co_await internal::ProducerCore::close(core);
  });
}

TEST_F(ProducerFault, close_respects_timeout_when_broker_is_down) {
  cluster_.take_down();
  run([&]() -> Task<> {
    auto producer = co_await Producer::create({.connection = cluster_.connection(), .close_limit = 100ms});
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        const Result<Delivery> sent = co_await producer->send({.topic = topic_, .value = "v"}).result();
        EXPECT_FALSE(sent.has_value());
        EXPECT_EQ(sent.error().code(), Code::kUnavailable);
        EXPECT_EQ(sent.error().detail("stored"), "unknown");
      });
      co_await eventually([&] { return producer->stats().queued_records == 1; });
      co_await producer->close();
      EXPECT_EQ(producer->stats().failed, 1u);
    });
  });
}

TEST_F(ProducerFault, reports_a_refused_producer_id_as_a_missing_permission_and_recovers) {
  cluster_.fail_next(Api::kInitProducerId, std::vector(3, Fault::kClusterAuthorizationFailed));
  run([&]() -> Task<> {
    auto producer = co_await Producer::create({.connection = cluster_.connection(), .open_on_first_use = true});
    int refusals = 0;
    for (;; ++refusals) {
      const Result<Delivery> sent = co_await producer->send({.topic = topic_, .value = "v"}).result();
      if (sent) break;
      EXPECT_EQ(sent.error().code(), Code::kPermissionDenied) << sent.error().to_string();
      co_await sleep(1ms);
    }
    EXPECT_GT(refusals, 0);
    EXPECT_EQ(producer->stats().recreated, 3u);
  });
}

TEST_F(ProducerFault, opens_on_first_use_and_keeps_property_values_out_of_errors) {
  run([&]() -> Task<> {
    ConnectionOptions connection = cluster_.connection();
    connection.properties["sasl.pasword"] = "s3cret";
    auto producer = co_await Producer::create({.connection = connection, .open_on_first_use = true});
    const Result<Delivery> sent = co_await producer->send({.topic = topic_, .value = "v"}).result();
    EXPECT_TRUE(!sent && sent.error().message().contains("sasl.pasword"));
    EXPECT_TRUE(!sent && !sent.error().message().contains("s3cret"));
    co_await producer->close();
  });
}

class ProducerRuns : public ProducerFault {
 protected:
  static constexpr int kRecords = 200;

  /// Sends the numbers under one key, and calls `before` ahead of each round trip. Returns the number of those.
  Task<int> send_in_runs(ProducerOptions options, std::function<void(int)> before) {
    internal::RecordSender sender(co_await Producer::create(options), options);
    std::vector<Record> records;
    for (const std::string& text : numbers(0, kRecords))
      records.push_back({.topic = topic_, .key = "k", .value = text});
    int trips = 0;
    for (std::span<Record> rest = records; !rest.empty(); ++trips) {
      before(trips);
      rest = rest.subspan(co_await sender.send_some(rest));
    }
    co_await sender.close();
    co_return trips;
  }

  Task<std::vector<std::string>> stored() {
    auto admin = co_await Admin::create({.connection = cluster_.connection()});
    std::vector<std::string> values;
    for (const Record& record : co_await admin->read_range({topic_, 0}, 0, 1'000)) values.push_back(*record.value);
    co_return values;
  }
};

TEST_F(ProducerRuns, the_records_of_a_key_share_a_round_trip) {
  run([&]() -> Task<> {
    EXPECT_LT(co_await send_in_runs({.connection = cluster_.connection()}, [](int) {}), 10);
    EXPECT_EQ(co_await stored(), numbers(0, kRecords));
  });
}

// The mock brokers do not check sequence numbers, and so store batches that follow a gap. That real brokers keep the
// order is tested in cmd/skerry/ctl/outbox_on_broker_test.cc.
TEST_F(ProducerRuns, after_a_refused_batch_the_rest_is_sent_one_by_one) {
  run([&]() -> Task<> {
    ProducerOptions options{.connection = cluster_.connection(), .linger = 0ms};
    options.connection.properties["batch.num.messages"] = "10";
    const int trips = co_await send_in_runs(options, [&](int trip) {
      if (trip == 2) cluster_.fail_next(Api::kProduce, {Fault::kInvalidRecord});
    });
    EXPECT_GE(trips, kRecords);
    std::vector<std::string> values = co_await stored();
    if (std::ssize(values) > kRecords) values.erase(values.begin() + 2, values.end() - (kRecords - 2));
    EXPECT_EQ(values, numbers(0, kRecords));
  });
}

TEST_F(ProducerRuns, nothing_is_sent_while_a_refresh_of_the_partitions_is_unanswered) {
  run([&]() -> Task<> {
    const ProducerOptions options{.connection = cluster_.connection(), .delivery_timeout = 300ms};
    const auto producer = co_await Producer::create(options);
    internal::RecordSender sender(producer, options);
    co_await producer->prepare(topic_);
    cluster_.take_down();
    sender.refresh_partitions();
    std::vector<Record> records(1, {.topic = topic_, .key = "k", .value = "v"});
    EXPECT_EQ(co_await code_of(sender.send_some(records)), Code::kDeadlineExceeded);
    EXPECT_EQ(producer->stats().failed + producer->stats().queued_records, 0U);
  });
}

TEST_F(ProducerRuns, a_run_that_times_out_is_not_delivered_later) {
  run([&]() -> Task<> {
    auto core = std::make_shared<internal::ProducerCore>(
        ProducerOptions{.connection = cluster_.connection(), .delivery_timeout = 300ms}, true);
    co_await internal::ProducerCore::start(core);
    cluster_.take_down();
    const std::vector<Record> records(20, {.topic = topic_, .value = "v"});
    const internal::RunEnd end = co_await internal::ProducerCore::send_run(core, {topic_, 0}, records);
    EXPECT_TRUE(end.has_failed && end.acknowledged == 0);
    co_await eventually([&] { return core->stats().failed == 1 && core->stats().queued_records == 0; });
    cluster_.bring_up();
    co_await internal::ProducerCore::close(core);
    EXPECT_EQ(co_await stored(), numbers(0, 0));
  });
}

}  // namespace
}  // namespace skerry::kafka
