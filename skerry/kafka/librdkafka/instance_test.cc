// SPDX-License-Identifier: Apache-2.0
#include "skerry/kafka/librdkafka/instance.h"

#include <gtest/gtest.h>
#include <librdkafka/rdkafka.h>

#include <chrono>

#include "skerry/kafka/librdkafka/errors.h"

namespace skerry::kafka::internal {
namespace {

// Reports the error at this second, and returns for how many seconds logins have been failing.
auto report(ConnectionWatch& watch, int second, rd_kafka_resp_err_t code = RD_KAFKA_RESP_ERR__AUTHENTICATION) {
  watch.note(to_error(code, "test"), std::chrono::steady_clock::time_point(std::chrono::seconds(second)));
  return watch.login_failure_duration() / std::chrono::seconds(1);
}

TEST(ConnectionWatch, measures_only_uninterrupted_login_failures) {
  ConnectionWatch watch;
  EXPECT_EQ(report(watch, 100), 0);
  report(watch, 100, RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN);
  EXPECT_EQ(report(watch, 130), 30);
  watch.broker_changed("broker", true);
  EXPECT_EQ(report(watch, 140), 0);
  report(watch, 141, RD_KAFKA_RESP_ERR__TRANSPORT);
  EXPECT_EQ(report(watch, 170), 0);
  EXPECT_EQ(report(watch, 1'000), 0);
}

TEST(ConnectionWatch, adds_the_connection_failure_to_timeouts_until_a_broker_is_up) {
  ConnectionWatch watch;
  const Error timeout = to_error(RD_KAFKA_RESP_ERR__MSG_TIMED_OUT, "test");
  watch.note_failure("SSL handshake failed");
  EXPECT_TRUE(watch.explain(timeout).message().contains("SSL handshake failed"));
  EXPECT_EQ(watch.explain(timeout).details(), timeout.details());
  EXPECT_EQ(watch.explain(Error::not_found("no topic")).message(), "no topic");
  watch.broker_changed("broker", true);
  EXPECT_EQ(watch.explain(timeout), timeout);
}

}  // namespace
}  // namespace skerry::kafka::internal
