// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/analysis/symptoms/blame.h"

#include <gtest/gtest.h>

#include "platform/collector/testing/spans.h"

namespace skerry::platform::collector {
namespace {

class BlameTest : public ::testing::Test {
 protected:
  using Attributes = std::vector<std::pair<std::string, std::string>>;
  static constexpr auto kServer = OtlpSpan::SPAN_KIND_SERVER;
  static constexpr auto kClient = OtlpSpan::SPAN_KIND_CLIENT;
  static constexpr auto kInternal = OtlpSpan::SPAN_KIND_INTERNAL;

  /// Adds a span, which has failed if it has an error, and returns its number.
  std::uint64_t add(std::string service, std::uint64_t parent, OtlpSpan::SpanKind kind, std::string name,
                    std::uint64_t start, std::uint64_t end, std::string error = {}, Attributes attributes = {}) {
    const std::uint64_t number = trace_.spans.size() + 1;
    const bool failed = !error.empty();
    trace_.spans.push_back(
        {std::make_shared<SpanOrigin>(std::move(service)), fixtures::make_span({.span = number,
                                                                                .parent = parent,
                                                                                .name = std::move(name),
                                                                                .start = 1000 + start,
                                                                                .duration = end - start,
                                                                                .kind = kind,
                                                                                .failed = failed,
                                                                                .message = std::move(error),
                                                                                .attributes = std::move(attributes)})});
    return number;
  }
  Blame blame(bool has_failed) const { return blame_in(trace_, fixtures::span_id(1).bytes(), has_failed).value(); }

  const Attributes postgres_{{"db.system.name", "postgresql"}, {"db.namespace", "shop"}};
  StoredTrace trace_;
};

TEST_F(BlameTest, follows_a_failure_past_retries_refusals_and_the_cleaning_up) {
  add("order", 0, kServer, "POST /orders", 0, 100, "Internal Server Error");
  const auto flow = add("order", 1, kInternal, "place order", 0, 99);
  add("order", flow, kClient, "User/Get", 0, 5, "UNAVAILABLE");
  add("order", flow, kClient, "User/Get", 6, 10);
  add("order", flow, kClient, "Coupon/Get", 10, 15, "NOT_FOUND", {{"rpc.response.status_code", "NOT_FOUND"}});
  const auto charge = add("order", flow, kClient, "Payment/Charge", 20, 50, "INTERNAL");
  add("payment", charge, kServer, "Payment/Charge", 21, 49, "no such column");
  add("order", flow, kClient, "Stock/Release", 60, 70, "ABORTED by now");
  const Blame found = blame(true);
  EXPECT_EQ(std::tie(found.kind, found.service, found.error, found.is_wait),
            std::tuple(BlamedKind::kService, "payment", "no such column", false));
  EXPECT_EQ(found.callers, std::vector<std::string>{"order"});
}

TEST_F(BlameTest, a_client_that_knows_only_its_socket_names_that) {
  add("web", 0, kServer, "GET /", 0, 9, "Internal Server Error");
  add("web", 1, kClient, "GET", 0, 9, "READONLY",
      {{"db.system", "redis"}, {"network.peer.address", "10.0.0.7"}, {"network.peer.port", "6379"}});
  EXPECT_EQ(blame(true).peer.address, "10.0.0.7:6379");
}

TEST_F(BlameTest, a_timeout_lies_with_what_took_the_time_and_not_with_the_call_that_it_ended) {
  add("order", 0, kServer, "POST /orders", 0, 2000, "deadline exceeded");
  add("order", 1, kClient, "UPDATE stock", 0, 1900, "", postgres_);
  add("order", 1, kClient, "GET", 1900, 2000, "deadline exceeded", {{"server.address", "mail.test"}});
  const Blame found = blame(true);
  EXPECT_EQ(std::tie(found.kind, found.peer.name, found.is_wait),
            std::tuple(BlamedKind::kDatabase, "postgresql/shop", true));
  EXPECT_DOUBLE_EQ(found.seconds, 1.9);
}

TEST_F(BlameTest, finds_the_wait_in_a_callee_that_outlives_its_caller) {
  add("gateway", 0, kServer, "GET /", 0, 1000, "timed out");
  add("gateway", 1, kClient, "GET", 0, 1000, "timed out", {{"server.address", "web"}});
  EXPECT_EQ(blame(true).peer.name, "web");
  add("web", 2, kServer, "GET /", 1, 4010);
  add("web", 3, kClient, "GET", 5, 4005, "", {{"http.url", "https://user:pw@localhost:8443/rates?key=1"}});
  const Blame found = blame(true);
  EXPECT_EQ(std::tie(found.kind, found.peer.distinct_name()), std::tuple(BlamedKind::kPeer, "localhost:8443"));
  EXPECT_DOUBLE_EQ(found.seconds, 4);
}

TEST_F(BlameTest, a_refused_key_lies_with_the_outside_api_and_a_wrong_request_with_the_caller) {
  add("web", 0, kServer, "GET /", 0, 10, "KeyError");
  add("web", 1, kClient, "GET", 0, 5, "no", {{"server.address", "api.test"}, {"http.status_code", "404"}});
  EXPECT_EQ(blame(true).error, "KeyError");
  add("web", 1, kClient, "POST", 5, 9, "no", {{"server.address", "api.test"}, {"http.status_code", "401"}});
  EXPECT_EQ(blame(true).peer.name, "api.test");
}

TEST_F(BlameTest, many_quick_calls_are_the_callers_fault_and_many_slow_ones_are_not) {
  for (const std::uint64_t each : {5, 100}) {
    trace_.spans.clear();
    add("web", 0, kServer, "GET /", 0, 200 * each + 1);
    for (std::uint64_t i = 0; i < 200; ++i) add("web", 1, kClient, "SELECT", i * each, (i + 1) * each, "", postgres_);
    EXPECT_EQ(blame(false).kind, each == 5 ? BlamedKind::kService : BlamedKind::kDatabase);
    EXPECT_EQ(blame(false).calls, each == 5 ? 200U : 0U);
  }
}

TEST_F(BlameTest, neither_a_handled_error_nor_a_bare_status_replaces_the_exception) {
  add("web", 0, kServer, "POST /", 0, 10, "TypeError");
  add("web", 1, kClient, "INSERT", 0, 2, "duplicate key", postgres_);
  add("web", 1, kClient, "ROLLBACK", 2, 3, "", postgres_);
  EXPECT_EQ(blame(true).error, "duplicate key");
  add("web", 1, kClient, "UPDATE", 3, 5, "", postgres_);
  add("web", 1, kInternal, "POST / http send", 8, 9, "-", {{"http.status_code", "500"}});
  trace_.spans.back().span.mutable_status()->clear_message();
  EXPECT_EQ(blame(true).error, "TypeError");
}

TEST_F(BlameTest, the_sender_of_an_event_is_no_caller) {
  add("mailer", 2, OtlpSpan::SPAN_KIND_CONSUMER, "process orders", 20, 30, "no template");
  add("order", 0, OtlpSpan::SPAN_KIND_PRODUCER, "publish orders", 0, 10);
  EXPECT_TRUE(blame(true).callers.empty());
}

TEST_F(BlameTest, calls_side_by_side_count_once) {
  add("web", 0, kServer, "GET /", 0, 1000);
  for (int i = 0; i < 5; ++i) add("web", 1, kClient, "SELECT", 0, 300, "", postgres_);
  EXPECT_EQ(blame(false).kind, BlamedKind::kService);
  EXPECT_DOUBLE_EQ(blame(false).seconds, 0.7);
}

TEST_F(BlameTest, ends_on_spans_that_are_their_own_ancestors) {
  for (const auto kind : {kServer, kInternal}) {
    trace_.spans.clear();
    add("order", 2, kind, "Place", 0, 10, "one");
    add("payment", 1, kind, "Charge", 0, 10, "two");
    EXPECT_FALSE(blame(true).error.empty());
    EXPECT_TRUE(blame(false).is_wait);
  }
  EXPECT_FALSE(blame_in(trace_, fixtures::span_id(3).bytes(), true));
}

}  // namespace
}  // namespace skerry::platform::collector
