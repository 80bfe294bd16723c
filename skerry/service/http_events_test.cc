// SPDX-License-Identifier: Apache-2.0
//
// A service with SKERRY_EVENTS=http, between a trigger and a sink.
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>

#include "skerry/testing/eventually.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

using testing::TestService;

struct Paid {
  std::string order;
  int failure = 0;
};
BOOST_DESCRIBE_STRUCT(Paid, (), (order, failure))
struct Ship {
  std::string order;
};
BOOST_DESCRIBE_STRUCT(Ship, (), (order))

void set_up_shipping(Service& app) {
  sql::Database& db = app.database({"create table paid (id text not null)"});
  app.subscribe<Paid>("payments",
                      [&app](Paid paid, sql::Transaction& tx) -> Task<> {
                        co_await tx.execute("insert into paid values (?)", paid.order);
                        if (paid.failure != 0) co_await Error(code_from_number(paid.failure), "refused");
                        co_await app.publish(tx, "shipments", Ship{paid.order}, paid.order);
                      },
                      {.ordering = events::Ordering::kBySequence});
  app.get("/paid", [&db](http::Request) -> Task<http::Response> {
    co_return http::text((co_await db.one<std::string>("select coalesce(group_concat(id), '') from paid")).value());
  });
  app.post("/ship", [&app](http::Request) -> Task<http::Response> {
    co_await app.publish("shipments", Ship{"direct"}, "direct");
    co_return http::text("sent");
  });
}

std::string paid_event(const std::string& id, const std::string& members = {}) {
  return fmt::format(R"({{"specversion":"1.0","id":"{0}","source":"pay","type":"Paid","data":{{"order":"{0}"}}{1}}})",
                     id, members);
}

class HttpEvents : public ::testing::Test {
 protected:
  int deliver_binary(const std::string& id, const std::string& data, const std::string& type = "Paid") {
    return shipping_
        .post("/skerry/events/payments", data,
              {{"ce-specversion", "1.0"}, {"ce-id", id}, {"ce-source", "pay"}, {"ce-type", type}})
        .status;
  }
  int deliver_structured(const std::string& body, const std::string& path = "/skerry/events/payments") {
    return shipping_.post(path, body, {{"content-type", "application/cloudevents+json"}}).status;
  }
  std::vector<http::Headers> received() {
    std::lock_guard lock(mutex_);
    return received_;
  }
  void set_up_sink(Service& app) {
    app.post("/broker", [this](http::Request request) -> Task<http::Response> {
      if (refusals_.fetch_sub(1) > 0) co_return http::Response(503);
      std::lock_guard lock(mutex_);
      received_.push_back(request.headers);
      co_return http::Response(202);
    });
  }

  std::mutex mutex_;
  std::vector<http::Headers> received_;
  std::atomic<int> refusals_ = 0;
  TestService sink_{"sink", [this](Service& app) { set_up_sink(app); }};
  TestService shipping_{
      "shipping",
      set_up_shipping,
      {.environment = {{"SKERRY_EVENTS", "http"}, {"K_SINK", "http://" + sink_.address() + "/broker"}}}};
};

TEST_F(HttpEvents, handles_an_event_once_in_either_mode) {
  EXPECT_EQ(deliver_binary("o1", R"({"order":"o1"})"), 202);
  EXPECT_EQ(deliver_structured(paid_event("o1")), 202);
  EXPECT_EQ(deliver_structured(paid_event("o2")), 202);
  EXPECT_EQ(shipping_.get("/paid").body.bytes(), "o1,o2");
}

TEST_F(HttpEvents, tells_the_sender_whether_to_retry) {
  const auto failing = [this](Code code) {
    return deliver_binary("o1", to_json(Paid{.order = "o1", .failure = static_cast<int>(code)}));
  };
  EXPECT_EQ(failing(Code::kUnavailable), 503);
  EXPECT_EQ(failing(Code::kPermissionDenied), 500);
  EXPECT_EQ(failing(Code::kInvalidArgument), 422);
  EXPECT_EQ(deliver_binary("o1", "[]"), 422);
  EXPECT_EQ(deliver_binary("o1", "{}", "Refunded"), 422);
  EXPECT_EQ(deliver_structured("{}"), 400);
  EXPECT_EQ(deliver_structured(paid_event("o1"), "/skerry/events/other"), 404);
  EXPECT_EQ(shipping_.get("/paid").body.bytes(), "");
  EXPECT_EQ(deliver_binary("o1", R"({"order":"o1"})"), 202);
  EXPECT_EQ(shipping_.get("/paid").body.bytes(), "o1");
}

TEST_F(HttpEvents, has_an_early_event_delivered_again) {
  const std::string second = paid_event("b", R"(,"subject":"o1","sequence":2)");
  EXPECT_EQ(deliver_structured(second), 409);
  EXPECT_EQ(deliver_structured(paid_event("a", R"(,"subject":"o1","sequence":1)")), 202);
  EXPECT_EQ(deliver_structured(second), 202);
  EXPECT_EQ(deliver_structured(paid_event("d", R"(,"subject":"o1","sequence":4,"time":"2020-01-01T00:00:00Z")")), 202);
  EXPECT_EQ(shipping_.get("/paid").body.bytes(), "a,b,d");
}

TEST_F(HttpEvents, relays_the_outbox_to_the_sink_in_the_same_trace) {
  refusals_ = 1;
  const std::string trace = "4bf92f3577b34da6a3ce929d0e0e4736";
  EXPECT_EQ(deliver_structured(paid_event("o1", R"(,"traceparent":"00-)" + trace + R"(-00f067aa0ba902b7-01")")), 202);
  ASSERT_TRUE(sink_.run([this] { return testing::eventually([this] { return !received().empty(); }); }));
  const http::Headers headers = received().front();
  EXPECT_EQ(headers.get("ce-type"), "Ship");
  EXPECT_EQ(headers.get("ce-skerrytopic"), "shipments");
  EXPECT_EQ(headers.get("ce-partitionkey"), "o1");
  EXPECT_EQ(headers.get("ce-causationid"), "o1");
  EXPECT_TRUE(headers.get("ce-traceparent").value_or("").contains(trace));
  EXPECT_TRUE(headers.get("traceparent").value_or("").contains(trace));
}

TEST_F(HttpEvents, publishes_directly_and_reports_a_refusal) {
  refusals_ = 1;
  EXPECT_EQ(shipping_.post("/ship").status, 503);
  EXPECT_EQ(shipping_.post("/ship").status, 200);
  EXPECT_EQ(received().size(), 1U);
}

}  // namespace
}  // namespace skerry
