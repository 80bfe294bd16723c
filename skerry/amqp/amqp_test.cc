// SPDX-License-Identifier: Apache-2.0
//
// What a real broker does rarely or never. The tests against RabbitMQ are in tests/conformance/amqp.
#include <gtest/gtest.h>

#include "skerry/amqp/connection/session.h"
#include "skerry/amqp/connection/settings.h"
#include "skerry/async/scope.h"
#include "skerry/testing/eventually.h"

namespace skerry::amqp::internal {
namespace {

using namespace std::literals;
using skerry::testing::eventually;

TEST(AmqpUrl, has_credentials_hosts_a_virtual_host_and_parameters) {
  const Settings settings =
      parse_url("amqps://app:p%2F:@ss@one,[::1],two:99/%2Fshop?heartbeat=3&cacertfile=/ca").value();
  EXPECT_EQ(settings.user, "app");
  EXPECT_EQ(settings.password, "p/:@ss");
  EXPECT_EQ(settings.hosts, (std::vector<net::HostPort>{{"one", 5671}, {"::1", 5671}, {"two", 99}}));
  EXPECT_EQ(settings.virtual_host, "/shop");
  EXPECT_EQ(settings.heartbeat_seconds, 3);
  EXPECT_EQ(settings.tls.value().ca, "/ca");
  EXPECT_EQ(parse_url("amqp://one/").value().virtual_host, "/");
}

TEST(AmqpUrl, errors_do_not_quote_the_password) {
  for (const char* url :
       {"http://app:s3cret@host", "amqp://app:s3cret", "amqp://app:1/s3cret@host", "amqp://app:s3cret%@host",
        "amqp://app:s3cret@", "amqp://host?s3cret", "amqp://host?heartbeat=", "amqp://host?heartbeat=65536",
        "amqp://host?frame_max=100", "amqp://host?connection_timeout=0", "amqp://host?cacertfile=ca"}) {
    const Result<Settings> settings = parse_url(url);
    ASSERT_FALSE(settings) << url;
    EXPECT_FALSE(settings.error().to_string().contains("s3cret"));
  }
}

TEST(AmqpUrl, refuses_a_frame_size_that_rabbitmq_would_answer_with_a_reset) {
  EXPECT_TRUE(parse_url("amqp://host?frame_max=8191").error().message().contains("frame_max (0 or at least 8192)"));
  EXPECT_TRUE(parse_url("amqp://host?frame_max=8192"));
}

TEST(AmqpReplies, a_deprecated_feature_is_told_from_other_internal_errors) {
  for (const std::string_view text :
       {"INTERNAL_ERROR - Feature `transient_nonexcl_queues` is deprecated.", "INTERNAL_ERROR"}) {
    std::string bytes;
    Writer out(bytes);
    out.integer(std::uint16_t{541});
    out.short_string(text);
    Reader in(bytes);
    EXPECT_EQ(is_deprecated_feature(close_reason(in)), text.contains("Feature"));
  }
}

TEST(AmqpFrames, an_incomplete_frame_waits_and_a_malformed_one_fails) {
  const std::string_view frame = "\3\0\1\0\0\0\2hi\xce"sv;
  for (std::size_t size = 0; size <= frame.size(); ++size) {
    std::string_view bytes = frame.substr(0, size);
    EXPECT_EQ(take_frame(bytes).value().has_value(), size == frame.size());
    EXPECT_EQ(bytes.size(), size % frame.size());
  }
  for (std::string_view bytes : {"HTTP/1.1 400"sv, "\3\0\1\0\0\0\2hi!"sv, "\3\0\1\xff\0\0\0hi"sv})
    EXPECT_FALSE(take_frame(bytes));
}

TEST(AmqpFrames, unreadable_headers_do_not_fail_the_message) {
  Reader in("\0\0\0\x08\1ns\xff\xfe\1m?"sv);
  EXPECT_EQ(in.table(), Table{Field("n", -2)});
  EXPECT_TRUE(in.ok());

  Table nested;
  for (int i = 0; i < 2 * kMaxTableDepth; ++i) nested = Table{Field{"n", std::move(nested)}};
  std::string bytes;
  Writer(bytes).table(nested);
  nested = Reader(bytes).table();
  int depth = 0;
  for (const Table* table = &nested; !table->empty(); table = find<Table>(*table, "n")) ++depth;
  EXPECT_EQ(depth, kMaxTableDepth);
}

TEST(AmqpSession, confirms_may_arrive_out_of_order_and_publishers_wait_for_room) {
  const auto output = std::make_shared<Output>();
  Session session(output, 1);
  const auto confirm = [&](Method method, std::uint64_t sequence, bool multiple) {
    return session.on_frame({FrameType::kMethod, 1, basic_settle(method, sequence, multiple).payload});
  };
  const Message message{.body = std::string(kMaxUnsentBytes / 4, 'x')};
  std::string outcomes = ".....";
  const Result<> ended = Runtime({.workers = 1}).run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      for (char& outcome : outcomes) {
        scope.go([&, slot = &outcome]() -> Task<> {
          const Result<> published = co_await session.publish(&message, true).result();
          *slot = published ? '+' : '-';
        });
        co_await yield();
      }
      co_await eventually([&] { return output->unconfirmed == 4; });
      co_await confirm(Method::kBasicNack, 2, false);
      co_await confirm(Method::kBasicAck, 99, false);
      co_await eventually([&] { return outcomes == ".-..."; });
      co_await confirm(Method::kBasicAck, 3, true);
      co_await eventually([&] { return outcomes == "+-+.."; });
      EXPECT_EQ(output->unconfirmed, 1U);
      session.end(Error::unavailable("gone"));
    });
  });
  EXPECT_TRUE(ended) << ended.error().to_string();
  EXPECT_EQ(outcomes, "+-+--");
}

}  // namespace
}  // namespace skerry::amqp::internal
