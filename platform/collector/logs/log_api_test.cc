// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/logs/log_api.h"

#include <boost/json/parse.hpp>
#include <google/protobuf/text_format.h>
#include <opentelemetry/proto/collector/logs/v1/logs_service.pb.h>

#include "platform/collector/logs/log_time.h"
#include "platform/collector/logs/otlp_logs.h"
#include "platform/collector/testing/log_lines.h"
#include "skerry/testing/http.h"

namespace skerry::platform::collector {
namespace {

class LogApiTest : public fixtures::LogStoreFixture {
 protected:
  using Texts = std::vector<std::string>;
  LogApiTest() { add_log_routes(routes_, searcher_); }

  boost::json::value get(const std::string& target, int status = 200) {
    const http::Response response = skerry::testing::send_request(routes_, "GET", target);
    EXPECT_EQ(response.status, status) << target << ' ' << response.body.bytes();
    return boost::json::parse(response.body.bytes());
  }
  static Texts texts_of(const boost::json::value& page) {
    Texts texts;
    for (const boost::json::value& one : page.at("lines").as_array()) texts.emplace_back(one.at("message").as_string());
    return texts;
  }
  static std::string text_at(const boost::json::value& page, std::string_view key) {
    return std::string(page.at(key).as_string());
  }
  LogAppendOutcome export_logs(const std::string& text) {
    opentelemetry::proto::collector::logs::v1::ExportLogsServiceRequest request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request));
    return writer_.append(request);
  }

  OtlpLogWriter writer_{*store_};
  LogSearcher searcher_{*store_};
  http::Routes routes_;
};

TEST_F(LogApiTest, shows_every_part_of_an_otlp_record) {
  export_logs(R"(resource_logs {
    resource { attributes { key: "service.name" value { string_value: "cart" } }
               attributes { key: "service.instance.id" value { string_value: "c1" } }
               attributes { key: "process.pid" value { int_value: 7 } } }
    scope_logs { scope { name: "app" } log_records {
      observed_time_unix_nano: )" +
              std::to_string(start_ + 5) + R"( severity_number: 14 severity_text: "ignored"
      trace_id: "0123456789abcdef" span_id: "01234567" body { string_value: "low" } event_name: "stock"
      attributes { key: "n" value { double_value: 1.5 } }
      attributes { key: "n" value { string_value: "second" } }
      attributes { key: "raw" value { bytes_value: "hi" } }
      attributes { key: "list" value { array_value { values { bool_value: true } values {} } } }
      attributes { key: "http" value { kvlist_value { values { key: "status" value { int_value: 200 } } } } } } } })");
  EXPECT_EQ(get("/api/logs").at("lines").at(0), boost::json::parse(R"({"time":")" + format_log_time(start_ + 5) + R"(",
    "level":"warning","service":"cart","instance":"c1","trace_id":"30313233343536373839616263646566",
    "span_id":"3031323334353637","message":"low","resource":{"process.pid":7},"fields":{"n":1.5,"raw":"aGk=",
    "list":[true,null],"http.status":200,"event.name":"stock","otel.scope.name":"app"}})"));
}

TEST_F(LogApiTest, a_request_that_is_repeated_after_a_full_disk_stores_each_line_once) {
  const auto from = [](const std::string& service, const std::string& message) {
    return "resource_logs { resource { attributes { key: 'service.name' value { string_value: '" + service +
           "' } } } scope_logs { log_records { body { string_value: '" + message + "' } } } }";
  };
  const std::string request = from("user", "short") + from("order", std::string(8000, 'x')) + from("cart", "last");
  disk_.set_capacity(4000);
  for (int attempt = 0; attempt < 3; ++attempt) EXPECT_NE(export_logs(request).disk_error, "");
  disk_.set_capacity(1'000'000);
  EXPECT_EQ(export_logs(request).disk_error, "");
  EXPECT_EQ(messages_of(store_->search({}, {.order = LogOrder::kArrival})),
            (Texts{"short", std::string(8000, 'x'), "last"}));
}

TEST_F(LogApiTest, takes_a_missing_severity_from_the_attributes_or_the_body) {
  export_logs(R"(resource_logs { scope_logs {
    log_records { body { string_value: '{"log":{"level":"ERROR"}}' } }
    log_records { body { string_value: 'at=1 level=warn' } }
    log_records { body { string_value: 'level=error' } attributes { key: "level" value { string_value: "debug" } } }
    log_records { body { string_value: 'level=error' } severity_number: 9 }
    log_records { body { string_value: 'the error level is high' } } } })");
  Texts levels;
  const boost::json::value page = get("/api/logs?order=oldest");
  for (const boost::json::value& one : page.at("lines").as_array()) levels.push_back(text_at(one, "level"));
  EXPECT_EQ(levels, (Texts{"error", "warning", "debug", "info", "unknown"}));
}

TEST_F(LogApiTest, marks_a_resource_whose_attributes_were_left_out) {
  export_logs(R"(resource_logs { resource { attributes { key: "huge" value { string_value: ")" +
              std::string(kMaxLogSourceBytes, 'x') + R"(" } } } scope_logs { log_records {} } })");
  EXPECT_EQ(get("/api/logs").at("lines").at(0).at("resource"), boost::json::parse(R"({"log.truncated":true})"));
}

TEST_F(LogApiTest, accepts_records_that_lack_almost_everything) {
  EXPECT_EQ(export_logs(R"(resource_logs { scope_logs { log_records { trace_id: "short" }
    log_records { severity_text: "SEVERE" body { kvlist_value { values { key: "msg" value { string_value: "map" } }
                                                                values { key: "a" value { int_value: 1 } } } } } } })")
                .accepted,
            2U);
  EXPECT_EQ(texts_of(get("/api/logs?service=unknown_service&since=1h")), (Texts{"map", ""}));
  EXPECT_EQ(texts_of(get("/api/logs?level=error&field=a=1")), Texts{"map"});
}

TEST_F(LogApiTest, filters_by_each_parameter) {
  LogLine traced = line("user", 2, "Timed out", {{"query", "a=b"}});
  traced.severity = Severity::kError;
  traced.trace_id = *telemetry::TraceId::from_hex("00000000000000000000000000000abc");
  traced.span_id = *telemetry::SpanId::from_hex("0000000000000def");
  store_->append({line("order", 1, "first"), traced, line("order", 3, "last")});
  for (const std::string& filter :
       Texts{"service=user&service=mail", "instance=user-1", "level=WARN", "text=timed+OUT", "field=query%3Da%3Db",
             "trace_id=ABC", "span_id=0000000000000def", "since=1s&to=" + std::to_string(traced.time + 1),
             "from=" + format_log_time(traced.time) + "&to=" + std::to_string(traced.time / kLogTicksPerSecond + 1)}) {
    EXPECT_EQ(texts_of(get("/api/logs?" + filter)), Texts{"Timed out"}) << filter;
  }
  EXPECT_EQ(get("/api/logs/services").at("services").at(0).at("lines"), 2);
}

TEST_F(LogApiTest, pages_and_then_follows_late_lines_too) {
  store_->append({line("order", 1, "a"), line("order", 2, "b"), line("order", 3, "c")});
  const boost::json::value first = get("/api/logs?limit=2");
  EXPECT_EQ(texts_of(first), (Texts{"c", "b"}));
  const boost::json::value second = get("/api/logs?limit=2&cursor=" + text_at(first, "next_cursor"));
  EXPECT_EQ(texts_of(second), Texts{"a"});
  EXPECT_FALSE(second.as_object().contains("next_cursor"));
  store_->append({line("order", 9, "d"), line("order", 0, "late")});
  std::string cursor = text_at(first, "follow_cursor");
  for (const Texts& expected : {Texts{"d"}, Texts{"late"}, Texts{}}) {
    const boost::json::value page = get("/api/logs/follow?limit=1&cursor=" + cursor);
    EXPECT_EQ(texts_of(page), expected);
    cursor = text_at(page, "follow_cursor");
  }
}

TEST_F(LogApiTest, names_the_parameter_that_is_wrong) {
  for (const std::string bad : {"level=loud", "limit=0", "limit=10001", "since=-1h", "from=noon", "field=a", "order=up",
                                "trace_id=xyz", "cursor=12", "servise=order", "to=5&from=6", "since=1h&from=6"}) {
    const std::string message = text_at(get("/api/logs?" + bad, 400).at("error"), "message");
    EXPECT_TRUE(message.contains("'" + bad.substr(0, bad.find('=')) + "'")) << message;
  }
  get("/api/logs/follow", 400);
}

TEST_F(LogApiTest, a_query_past_its_deadline_says_so) {
  store_->append({line("order", 1, "a")});
  EXPECT_TRUE(store_->search({.deadline = steady_now() - std::chrono::seconds(1)}, {}).cost.timed_out);
}

}  // namespace
}  // namespace skerry::platform::collector
