// SPDX-License-Identifier: Apache-2.0
#include "skerry/amqp/client.h"

#include <algorithm>
#include <set>

#include "tests/conformance/amqp/helpers.h"
#include "tests/support/fault_proxy.h"

#include "skerry/async/scope.h"

namespace skerry::conformance {
namespace {

using amqp::Client;
using amqp::Consumer;
using amqp::Delivery;
using amqp::TestServer;

class AmqpClient : public ::testing::Test {
 protected:
  static Client client_of(std::string url, std::chrono::milliseconds timeout = 100s) {
    return Client::make({.url = std::move(url), .timeout = timeout}).value();
  }
  /// Runs the body with a client that connects through the proxy, and checks that no connection is left.
  void with_client(std::function<Task<>(Client)> body) {
    run_test([&]() -> Task<> {
      co_await body(client_of(TestServer::url_of({proxy_.port()})));
      co_await until([&] { return proxy_.open_connections() == 0; });
    });
  }
  amqp::Message message(std::string body) const { return {.routing_key = queue_, .body = std::move(body)}; }

  static Task<Delivery> expect_next(Consumer& consumer, std::string body) {
    std::optional<Delivery> delivery = co_await with_timeout(100s, consumer.receive());
    EXPECT_EQ(delivery.value().message().body, body);
    co_return *std::move(delivery);
  }
  /// Repeats a call that times out until its error has the text, which a slow machine may not reach at first.
  static Task<> times_out_with(Code code, std::string text, std::function<Task<>()> call) {
    co_await skerry::testing::eventually([&]() -> Task<bool> {
      const Result<> result = co_await call().result();
      co_return !result && result.error().code() == code && result.error().message().contains(text);
    });
  }

  const std::string queue_ = test_name();
  FaultProxy proxy_{rabbitmq().port()};
};

TEST_F(AmqpClient, guide) {
  run_test([]() -> Task<> {
    const std::string url = rabbitmq().url();
    const amqp::Client client = co_await amqp::Client::make({.url = url});
    co_await client.declare_exchange({.name = "photos", .type = "topic"});
    co_await client.declare_queue({.name = "thumbnails", .quorum = true});
    co_await client.bind({.queue = "thumbnails", .exchange = "photos", .routing_key = "*.uploaded"});
    co_await client.publish({.exchange = "photos", .routing_key = "avatar.uploaded", .body = "photo-17"});

    amqp::Consumer consumer = co_await client.consume("thumbnails", {.prefetch = 50});
    std::optional<amqp::Delivery> delivery = co_await consumer.receive();
    delivery->ack();
    co_await client.close();
    EXPECT_EQ(delivery->message().body, "photo-17");
    co_await expect_error(consumer.receive(), Code::kFailedPrecondition, "closed");
    co_await expect_error(client.publish({}), Code::kFailedPrecondition, "closed");
  });
}

TEST_F(AmqpClient, the_url_turns_heartbeats_off_and_lowers_the_limits) {
  run_test([&]() -> Task<> {
    const Client client =
        client_of(rabbitmq().url() + "?heartbeat=0&frame_max=8192&channel_max=9&connection_timeout=120000");
    co_await client.declare_queue({.name = queue_});
    co_await client.publish(message(std::string(20'000, 'x')));
    Consumer consumer = co_await client.consume(queue_);
    co_await expect_next(consumer, std::string(20'000, 'x'));
    co_await off_worker([] {
      EXPECT_TRUE(
          rabbitmq().control({"list_connections", "timeout", "frame_max", "channel_max"}).contains("\n0\t8192\t9"));
    });
    co_await client.close();
  });
}

TEST_F(AmqpClient, pika_reads_and_writes_every_property) {
  with_client([&](Client client) -> Task<> {
    const std::chrono::sys_seconds day(86400s);
    amqp::Message sent{.routing_key = queue_,
                       .priority = 3,
                       .expiration = 600'000ms,
                       .timestamp = day,
                       .message_id = "m-1",
                       .correlation_id = "c-1",
                       .reply_to = "replies",
                       .content_type = "image/png",
                       .content_encoding = "identity",
                       .type = "photo",
                       .user_id = "app",
                       .app_id = "gallery"};
    sent.headers = {{"text", "größe"}, {"small", -7}, {"large", 1L << 40}, {"flag", true}, {"none", {}}, {"time", day}};
    sent.headers.push_back({"list", amqp::Array{{amqp::Field{"", 1}, amqp::Field{"", "two"}}}});
    sent.headers.push_back({"nested", amqp::Table{amqp::Field{"a", 1}}});
    for (int i = 0; i < 300'000; ++i) sent.body += static_cast<char>(i % 251);
    co_await client.declare_queue({.name = queue_});
    co_await client.publish(sent);
    co_await run_pika("echo");
    const std::optional<Delivery> echoed = co_await client.get(queue_);
    sent.headers.push_back({"price", 12.5});
    // RabbitMQ 4 does not keep the order of the headers.
    amqp::Message received = echoed.value().message();
    std::ranges::sort(received.headers, {}, &amqp::Field::name);
    std::ranges::sort(sent.headers, {}, &amqp::Field::name);
    EXPECT_TRUE(received == sent);
    const std::optional<Delivery> none = co_await client.get(queue_);
    EXPECT_FALSE(none);
  });
}

TEST_F(AmqpClient, prefetch_priorities_requeue_and_dead_letters) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_queue({.name = "rejected"});
    co_await client.declare_queue(
        {.name = queue_, .max_priority = 5, .dead_letter_exchange = "", .dead_letter_routing_key = "rejected"});
    co_await client.publish(message("low"));
    co_await client.publish({.routing_key = queue_, .body = "high", .priority = 5});
    Consumer consumer = co_await client.consume(queue_, {.prefetch = 1});
    Delivery delivery = co_await expect_next(consumer, "high");
    EXPECT_FALSE(delivery.redelivered());
    const amqp::QueueStatus status = co_await client.queue_status(queue_);
    EXPECT_EQ(status.messages, 1U);
    EXPECT_EQ(status.consumers, 1U);
    delivery.requeue();
    co_await expect_next(consumer, "high");  // destroyed unsettled
    delivery = co_await expect_next(consumer, "high");
    EXPECT_TRUE(delivery.redelivered());
    delivery.ack();
    delivery.ack();
    delivery = co_await expect_next(consumer, "low");
    consumer.cancel();
    const std::optional<Delivery> end = co_await consumer.receive();
    EXPECT_FALSE(end);
    delivery.reject();
    Consumer rejected = co_await client.consume("rejected");
    delivery = co_await expect_next(rejected, "low");
    EXPECT_NE(amqp::find<amqp::Array>(delivery.message().headers, "x-death"), nullptr);
  });
}

TEST_F(AmqpClient, expired_messages_move_to_the_dead_letter_exchange) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_queue({.name = queue_});
    co_await client.declare_queue(
        {.name = "later", .message_ttl = 50ms, .dead_letter_exchange = "", .dead_letter_routing_key = queue_});
    co_await client.publish({.routing_key = "later", .body = "delayed"});
    Consumer consumer = co_await client.consume(queue_);
    co_await expect_next(consumer, "delayed");
  });
}

TEST_F(AmqpClient, a_refusal_fails_only_its_own_call) {
  with_client([&](Client client) -> Task<> {
    const amqp::Table limits{{"x-max-length", 1}, {"x-overflow", "reject-publish"}};
    co_await client.declare_queue({.name = queue_, .arguments = limits});
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return expect_error(client.publish({.exchange = "absent"}), Code::kNotFound, "no exchange"); });
      scope.go([&] { return client.publish({.routing_key = "absent"}, {.mandatory = false}); });
      scope.go([&] { return client.publish(message("")); });
      scope.go([&] { return expect_error(client.publish({.routing_key = "absent"}), Code::kNotFound, "no queue"); });
      co_return;
    });
    co_await expect_error(client.publish(message("second")), Code::kResourceExhausted, "full");
    co_await expect_error(client.publish(message(std::string(17 << 20, 'x'))), Code::kResourceExhausted, "max_message");
    co_await expect_error(client.publish({.routing_key = std::string(256, 'k')}), Code::kInvalidArgument, "255");
    co_await expect_error(client.declare_queue({.name = std::string(256, 'q')}), Code::kInvalidArgument, "255");
    co_await expect_error(client.declare_queue({.name = queue_}), Code::kFailedPrecondition, "inequivalent");
    co_await client.purge_queue(queue_);
    Consumer consumer = co_await client.consume(queue_);
    co_await client.delete_queue(queue_);
    co_await expect_error(consumer.receive(), Code::kNotFound, queue_);
    EXPECT_EQ(proxy_.accepted_connections(), 2U);
  });
}

TEST_F(AmqpClient, a_message_that_closes_its_channel_fails_no_other) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_queue({.name = queue_});
    const amqp::Message bad{.routing_key = queue_, .user_id = "somebody else"};
    co_await expect_error(client.publish(bad, {.resend = false}), Code::kFailedPrecondition, "user_id");
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 50; ++i) {
        if (i == 10) scope.go([&] { return expect_error(client.publish(bad), Code::kFailedPrecondition, "user_id"); });
        scope.go([&, i] { return client.publish(message(std::to_string(i))); });
      }
      scope.go([&] { return expect_error(client.publish(message(""), {.resend = false}), Code::kUnavailable); });
      co_return;
    });
    Consumer consumer = co_await client.consume(queue_);
    for (std::set<std::string> seen; seen.size() < 50;) {
      std::optional<Delivery> delivery = co_await with_timeout(100s, consumer.receive());
      seen.insert(delivery.value().message().body);
      delivery->ack();
    }
  });
}

TEST_F(AmqpClient, reports_the_brokers_refusals_as_the_servers_fault) {
  with_client([&](Client client) -> Task<> {
    EXPECT_TRUE((co_await client.publish(message("")).result()).error().is_server_fault());
    EXPECT_TRUE((co_await client.consume(queue_).result()).error().is_server_fault());
    const Error too_long = (co_await client.queue_status(std::string(256, 'q')).result()).error();
    EXPECT_TRUE(too_long.is_server_fault());
  });
}

TEST_F(AmqpClient, restores_an_auto_delete_queue_only_while_it_has_a_consumer) {
  with_client([&](Client client) -> Task<> {
    const std::string left = queue_ + ".left";
    const std::string cancelled = queue_ + ".cancelled";
    for (const std::string& name : {queue_, left, cancelled}) {
      co_await client.declare_queue({.name = name, .auto_delete = true});
      co_await client.bind({.queue = name, .exchange = "amq.direct", .routing_key = name});
    }
    Consumer staying = co_await client.consume(queue_);
    Consumer cancelling = co_await client.consume(cancelled);
    cancelling.cancel();
    for (const std::string& name : {queue_, left}) co_await client.consume(name);
    const auto until_deleted = [](const Client& asking, const std::string& name) {
      return times_out_with(Code::kNotFound, name, [=]() -> Task<> { co_await asking.queue_status(name); });
    };
    for (const std::string& name : {left, cancelled}) co_await until_deleted(client, name);
    proxy_.cut();
    co_await until_deleted(client_of(rabbitmq().url()), queue_);
    co_await client.publish({.exchange = "amq.direct", .routing_key = queue_, .body = "back"});
    co_await expect_next(staying, "back");
    for (const std::string& name : {left, cancelled}) co_await expect_error(client.queue_status(name), Code::kNotFound);
  });
}

TEST_F(AmqpClient, a_consumer_of_a_stream_continues_where_it_was) {
  with_client([&](Client client) -> Task<> {
    const amqp::Table stream{{"x-queue-type", "stream"}};
    const amqp::Table from_the_start{{"x-stream-offset", "first"}};
    const Client writer = client_of(rabbitmq().url());
    co_await writer.declare_queue({.name = queue_, .arguments = stream});
    co_await writer.publish(message("old"));
    Consumer consumer = co_await client.consume(queue_, {.arguments = from_the_start});
    (co_await expect_next(consumer, "old")).ack();
    proxy_.cut();
    co_await writer.publish(message("new"));
    co_await expect_next(consumer, "new");
  });
}

TEST_F(AmqpClient, publishers_on_several_workers_lose_nothing_when_connections_are_cut) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_queue({.name = queue_, .quorum = true});
    Consumer consumer = co_await client.consume(queue_);
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t publisher = 0; publisher < 100; ++publisher) {
        scope.go_on(Runtime::current().worker(publisher % 2), [&, publisher]() -> Task<> {
          // Together, the bodies exceed the connection's write buffer.
          for (int i = 0; i < 5; ++i) co_await client.publish(message(fmt::format("{} {:20000}", publisher, i)));
        });
      }
      for (std::set<std::string> seen; seen.size() < 500;) {
        std::optional<Delivery> delivery = co_await with_timeout(100s, consumer.receive());
        if (seen.insert(delivery.value().message().body).second && seen.size() % 120 == 1) proxy_.cut();
        delivery->ack();
      }
    });
  });
}

TEST_F(AmqpClient, an_unconfirmed_message_is_resent_unless_the_caller_forbids_it) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_queue({.name = queue_});
    proxy_.drop_request("body-1");
    co_await expect_error(client.publish(message("body-1"), {.resend = false}), Code::kUnavailable);
    proxy_.drop_request("body-2");
    co_await client.publish(message("body-2"));
    Consumer consumer = co_await client.consume(queue_);
    co_await expect_next(consumer, "body-2");
  });
}

TEST_F(AmqpClient, reconnecting_restores_the_topology_except_what_was_removed) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_exchange({.name = "news"});
    co_await client.declare_queue({.name = queue_, .exclusive = true});
    co_await client.declare_queue({.name = "removed"});
    co_await client.bind({queue_, "news", "kept"});
    co_await client.bind({queue_, "news", "unbound"});
    co_await client.unbind({queue_, "news", "unbound"});
    co_await client.delete_queue("removed");
    Consumer consumer = co_await client.consume(queue_);
    const Client other = client_of(rabbitmq().url());
    co_await other.delete_exchange("news");
    proxy_.cut();
    co_await expect_error(client.queue_status("removed"), Code::kNotFound);
    co_await expect_error(client.publish({.exchange = "news", .routing_key = "unbound"}), Code::kNotFound, "no queue");
    co_await client.publish({.exchange = "news", .routing_key = "kept", .body = "back"});
    co_await expect_next(consumer, "back");
  });
}

TEST_F(AmqpClient, fails_over_from_a_dead_and_a_silent_host) {
  const FaultProxy spare(rabbitmq().port());
  run_test([&]() -> Task<> {
    const Client client = client_of(TestServer::url_of({free_port(), proxy_.port(), spare.port()}) + "?heartbeat=1");
    co_await client.declare_queue({.name = queue_, .quorum = true});
    Consumer consumer = co_await client.consume(queue_);
    co_await client.publish({.routing_key = "absent"}, {.mandatory = false});
    proxy_.stall();
    co_await client.publish(message("moved"));
    co_await expect_next(consumer, "moved");
    EXPECT_GE(spare.accepted_connections(), 2U);
  });
}

TEST_F(AmqpClient, calls_to_a_frozen_or_absent_server_time_out) {
  with_client([&](Client client) -> Task<> {
    const Client absent = client_of(TestServer::url_of({free_port()}), 100ms);
    co_await times_out_with(Code::kUnavailable, "refused", [&] { return absent.publish({}); });
    co_await client.declare_queue({.name = queue_});
    co_await client.publish(message("before"));
    const Client impatient = client_of(TestServer::url_of({proxy_.port()}), 100ms);
    rabbitmq().process().freeze();
    co_await expect_error(impatient.publish(message("new connection")), Code::kUnavailable, "timed out after 100 ms");
    co_await expect_error(with_timeout(50ms, client.publish(message("abandoned"))), Code::kDeadlineExceeded);
    co_await expect_error(with_timeout(50ms, client.get(queue_)), Code::kDeadlineExceeded);
    rabbitmq().process().thaw();
    co_await client.publish(message("after"));
    Consumer consumer = co_await client.consume(queue_);
    for (std::string body; body != "before";) {
      std::optional<Delivery> delivery = co_await with_timeout(100s, consumer.receive());
      body = delivery.value().message().body;
      delivery->ack();
    }
  });
}

TEST_F(AmqpClient, a_memory_alarm_blocks_publishers_but_not_consumers) {
  with_client([&](Client client) -> Task<> {
    co_await client.declare_queue({.name = queue_});
    co_await client.publish(message("first"));
    co_await client.publish(message("second"));
    co_await off_worker([] { rabbitmq().control({"set_vm_memory_high_watermark", "0.000001"}); });
    const Client impatient = client_of(rabbitmq().url(), 200ms);
    co_await times_out_with(Code::kResourceExhausted, "low on memory", [&] { return impatient.publish(message("x")); });
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return client.publish(message("waits")); });
      Consumer consumer = co_await client.consume(queue_, {.prefetch = 1});
      (co_await expect_next(consumer, "first")).ack();
      (co_await expect_next(consumer, "second")).ack();
      co_await off_worker([] { rabbitmq().control({"set_vm_memory_high_watermark", "0.4"}); });
    });
    co_await client.publish(message("unblocked"));
  });
}

TEST_F(AmqpClient, waits_at_the_connection_limit) {
  run_test([]() -> Task<> {
    const std::string url = rabbitmq().url() + "/small";
    const Client first = client_of(url);
    co_await first.declare_queue({.name = "allowed"});
    co_await expect_error(first.declare_queue({.name = "forbidden"}), Code::kPermissionDenied, "forbidden");
    co_await times_out_with(Code::kResourceExhausted, "connection limit", [&]() -> Task<> {
      const Client surplus = client_of(url, 500ms);
      co_await surplus.queue_status("allowed");
    });
    const Client second = client_of(url);
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&] { return second.purge_queue("allowed"); });
      co_await first.close();
    });
  });
}

TEST_F(AmqpClient, checks_passwords_and_certificates) {
  const auto log_in = [](std::string url) -> Task<> {
    const Client client = client_of(std::move(url));
    co_await client.publish({.routing_key = "absent", .body = std::string(200'000, 'x')}, {.mandatory = false});
  };
  run_test([&]() -> Task<> {
    const std::string wrong = fmt::format("amqp://app:not-s3cret@127.0.0.1:{}", proxy_.port());
    co_await expect_error(log_in(wrong), Code::kUnauthenticated, "Login was refused");
    co_await until([&] { return proxy_.open_connections() == 0; });
    co_await expect_error(log_in(rabbitmq().url() + "/absent"), Code::kPermissionDenied, "absent");

    const std::string host = fmt::format("127.0.0.1:{}", rabbitmq().tls_port());
    const std::string trusted = host + "?cacertfile=" + rabbitmq().file("ca.pem");
    co_await log_in("amqps://app:s3cret@" + trusted);
    co_await log_in(fmt::format("amqps://{0}&auth_mechanism=external&certfile={1}&keyfile={1}", trusted,
                                rabbitmq().file("app.pem")));
    co_await expect_error(log_in("amqps://app:s3cret@" + host), Code::kUnauthenticated, "certificate");
    co_await expect_error(log_in("amqps://app:s3cret@" + trusted + "&server_name_indication=expired.test"),
                          Code::kUnauthenticated, "expired on");
  });
}

}  // namespace
}  // namespace skerry::conformance
