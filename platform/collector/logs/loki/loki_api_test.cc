// SPDX-License-Identifier: Apache-2.0
//
// The requests have the form in which Grafana's Loki data source sends them.
#include "platform/collector/logs/loki/loki_api.h"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <algorithm>
#include <array>

#include "platform/collector/testing/log_lines.h"
#include "skerry/async/runtime.h"
#include "skerry/base/ids.h"
#include "skerry/http/server.h"
#include "skerry/http/websocket.h"
#include "skerry/testing/http.h"

namespace skerry::platform::collector {
namespace {

class LokiApiTest : public fixtures::LogStoreFixture {
 protected:
  LokiApiTest() {
    add_loki_routes(routes_, searcher_);
    LogLine failed = line("order", 70, "B payment failed", {{"http.status", "502", true}, {"user", "u2"}});
    failed.severity = Severity::kError;
    failed.trace_id = *telemetry::TraceId::from_hex("4bf92f3577b34da6a3ce929d0e0e4736");
    store_->append({line("order", 10, "A stored", {{"http.status", "200", true}, {"user", "u1"}}), failed,
                    line("user", 80, R"(C took=250ms path="/a b" level=debug)"),
                    line("user", 120, R"({"D":1,"request":{"size":1.5},"ok":true})")});
  }

  http::Response call(const std::string& path, const std::string& query, const std::string& more = "") {
    const std::string target = "/loki/api/v1/" + path + "?query=" + http::percent_encode(query) + more +
                               "&start=" + std::to_string(start_) + "&end=" + std::to_string(start_ + 180'000'000'000);
    return skerry::testing::send_request(routes_, "GET", target,
                                         {{"X-Loki-Response-Encoding-Flags", "categorize-labels"}});
  }
  boost::json::value get(const std::string& path, const std::string& query, const std::string& more = "") {
    const http::Response response = call(path, query, more);
    EXPECT_EQ(response.status, 200) << query << ": " << response.body.bytes();
    return boost::json::parse(response.body.bytes());
  }
  /// The capital letters that the selected lines start with, sorted.
  std::string letters(const std::string& query,
                      const std::string& more = "&direction=backward&limit=1000&step=1000ms") {
    std::string found;
    const boost::json::value body = get("query_range", query, more);
    for (const boost::json::value& stream : body.at("data").at("result").as_array()) {
      for (const boost::json::value& entry : stream.at("values").as_array()) {
        found += entry.at(1).as_string()[entry.at(1).as_string().find_first_of("ABCD")];
      }
    }
    std::ranges::sort(found);
    return found;
  }
  /// Each series as its labels and its "minute=value" points.
  std::string matrix(const std::string& query) {
    std::string text;
    const boost::json::value body = get("query_range", query, "&step=60000ms");
    for (const boost::json::value& series : body.at("data").at("result").as_array()) {
      text += boost::json::serialize(series.at("metric"));
      for (const boost::json::value& point : series.at("values").as_array()) {
        const auto minute = (point.at(0).to_number<std::int64_t>() - start_ / fixtures::kLogSecond) / 60;
        text += fmt::format(" {}={}", minute, std::string_view(point.at(1).as_string()));
      }
    }
    return text;
  }
  /// What the stages make of a line, or "none".
  std::string output(LogLine one, const std::string& stages) {
    LogSource source = *one.source;
    source.service = "s" + std::to_string(++outputs_);
    one.source = std::make_shared<const LogSource>(source);
    store_->append({std::move(one)});
    const boost::json::value body = get("query_range", "{service_name=\"" + source.service + "\"} " + stages);
    const boost::json::array& streams = body.at("data").at("result").as_array();
    return streams.empty() ? "none" : std::string(streams[0].at_pointer("/values/0/1").as_string());
  }
  /// As `skerry dev` sends it, without resource attributes.
  LogLine printed(PrintedJson form, std::vector<LogField> fields) const {
    LogLine one = line("app", 5, "paid", std::move(fields));
    one.source = std::make_shared<const LogSource>(LogSource{"app", "app-1"});
    one.printed_json = form;
    return one;
  }

  int outputs_ = 0;
  LogSearcher searcher_{*store_};
  http::Routes routes_;
};

TEST_F(LokiApiTest, passes_the_health_check) {
  EXPECT_EQ(get("query", "vector(1)+vector(1)", "&direction=backward&time=4000000000").at("data"),
            boost::json::parse(R"({"resultType":"vector","result":[{"metric":{},"value":[4000000000.0,"2"]}]})"));
}

TEST_F(LokiApiTest, fills_the_query_builder) {
  const auto data = [this](const std::string& path, const std::string& query, const std::string& more = "") {
    return boost::json::serialize(get(path, query, more).at("data"));
  };
  EXPECT_EQ(data("labels", ""), R"(["level","service_instance_id","service_name"])");
  EXPECT_EQ(data("label/service_name/values", ""), R"(["order","user"])");
  EXPECT_EQ(data("label/level/values", R"({service_name="order"})"), R"(["error","info"])");
  EXPECT_EQ(data("series", "", "&match%5B%5D=" + http::percent_encode(R"({level="error"})")),
            R"([{"level":"error","service_instance_id":"order-1","service_name":"order"}])");
  EXPECT_EQ(get("index/stats", R"({service_name="user"})").at("entries"), 2);
  const std::string fields = boost::json::serialize(get("detected_fields", R"({service_name=~".+"})"));
  EXPECT_TRUE(fields.contains(R"({"label":"http_status","type":"int","cardinality":2,"parsers":null})")) << fields;
  EXPECT_TRUE(fields.contains(R"({"label":"request_size","type":"float","cardinality":1,"parsers":["json"]})"));
  EXPECT_EQ(get("detected_field/user/values", "{}").at("values"), boost::json::parse(R"(["u1","u2"])"));
}

TEST_F(LokiApiTest, limits_the_number_of_series_selectors) {
  std::string selectors;
  for (int n = 0; n < 100; ++n) selectors += "&match%5B%5D=%7B%7D";
  EXPECT_EQ(call("series", "", selectors).status, 200);
  EXPECT_EQ(call("series", "", selectors + "&match%5B%5D=%7B%7D").status, 400);
}

TEST_F(LokiApiTest, returns_streams_with_categorized_labels) {
  EXPECT_EQ(get("query_range", R"({service_name="user"} |= `took` | logfmt | drop host_name)").at("data"),
            boost::json::parse(R"({"resultType":"streams","encodingFlags":["categorize-labels"],"result":[{"stream":
              {"level":"info","service_instance_id":"user-1","service_name":"user"},"values":[[")" +
                               std::to_string(start_ + 80 * fixtures::kLogSecond) +
                               R"(","C took=250ms path=\"/a b\" level=debug",{"structuredMetadata":
              {"detected_level":"info"},"parsed":{"took":"250ms","path":"/a b","level_extracted":"debug"}}]]}]})"));
}

TEST_F(LokiApiTest, selects_lines) {
  const std::pair<std::string, std::string> cases[] = {
      {R"({service_name="order"} |= ``)", "AB"},
      {R"({service_name=~"user|mail", level!="error"})", "CD"},
      {R"({service_name!~"o.*"} != "took" # a comment)", "D"},
      {R"({host_name="ship"} |= "stored" or "took")", "AC"},
      {R"({} |= "STORED")", ""},
      {R"({} |~ "(?i)STORED|\\d{3}ms" !~ `^C`)", "A"},
      {R"({} | trace_id = `4bf92f3577b34da6a3ce929d0e0e4736`)", "B"},
      {R"({} | http_status >= 500 or (user="u1" and http_status == 200))", "AB"},
      {R"({} | http_status != 200, http_status = "502")", "B"},
      {R"({} | logfmt | took > 0.2s | took <= 250ms | path="/a b")", "C"},
      {R"({} | json | __error__=`` | request_size < 2 | ok="true")", "D"},
      {R"({} | keep level | user="u1")", ""},
  };
  for (const auto& [query, expected] : cases) EXPECT_EQ(letters(query), expected) << query;
  EXPECT_EQ(letters("{}", "&limit=1"), "D");
  EXPECT_EQ(letters("{}", "&limit=2&direction=FORWARD"), "AB");
}

TEST_F(LokiApiTest, finds_a_level_under_its_usual_names) {
  LogLine warning = line("sdk", 1, R"({"A":1,"level":"Warn"})");
  warning.severity = Severity::kWarning;
  LogLine failure = line("sdk", 2, "B");
  failure.severity = Severity::kError;
  store_->append({warning, failure, line("sdk", 3, "C")});
  const std::pair<std::string, std::string> cases[] = {
      {R"(detected_level="warn")", "A"},  {R"(level="warning")", "A"},
      {R"(level=~"WARN|ERROR")", "AB"},   {R"(level!="warn")", "BC"},
      {R"(json | level="Warn")", "A"},    {R"(severity_text="ERROR")", "B"},
      {R"(severity_number >= 13)", "AB"}, {R"(severity_text="Information")", "C"},
      {R"(severity_number="17")", "B"},   {R"(drop level | level="warn")", ""}};
  for (const auto& [filter, expected] : cases) {
    EXPECT_EQ(letters(R"({service_name="sdk"} | )" + filter), expected) << filter;
  }
}

TEST_F(LokiApiTest, a_line_without_a_severity_has_the_level_that_it_names) {
  std::vector<LogLine> lines{line("file", 1, R"({"A":1,"level":50})"), line("file", 2, "B level=error"),
                             line("file", 3, "C", {{"level", "audit"}}), line("file", 4, "D")};
  for (LogLine& one : lines) one.severity = Severity::kUnknown;
  store_->append(std::move(lines));
  EXPECT_EQ(letters(R"({service_name="file"} | json | level >= 50)"), "A");
  EXPECT_EQ(letters(R"({service_name="file"} | logfmt | level="error" | level_extracted="error")"), "B");
  EXPECT_EQ(letters(R"({level="audit"})"), "C");
  EXPECT_EQ(matrix(R"(sum by (level) (count_over_time({service_name="file"} | logfmt [1m])))"),
            R"({"level":"audit"} 1=1{"level":"error"} 1=1{"level":"unknown"} 1=2)");
}

TEST_F(LokiApiTest, returns_as_many_lines_as_the_limit_even_if_they_exceed_a_page) {
  store_->append(std::vector(60, line("big", 5, "A" + std::string(200'000, 'x'))));
  EXPECT_EQ(letters(R"({service_name="big"})", "&limit=50").size(), 50U);
  EXPECT_EQ(letters(R"({service_name="big"})", "&limit=100&direction=forward").size(), 60U);
}

TEST_F(LokiApiTest, warns_that_a_list_is_incomplete) {
  EXPECT_FALSE(get("label/user/values", "{}").as_object().contains("warnings"));
  store_->append({line("order", 5, "long", {{"user", std::string(5000, 'u')}})});
  EXPECT_TRUE(get("label/user/values", "{}").as_object().contains("warnings"));
  std::vector<LogLine> lines(10'001, line("many", 5, "x"));
  for (LogLine& one : lines) one.source = std::make_shared<const LogSource>(LogSource{"many", random_id()});
  store_->append(std::move(lines));
  for (const char* path : {"label/service_instance_id/values", "series"}) {
    const boost::json::value body = get(path, "");
    EXPECT_EQ(body.at("data").as_array().size(), 10'000U);
    EXPECT_TRUE(body.as_object().contains("warnings"));
  }
}

TEST_F(LokiApiTest, counts_lines_for_the_volume_bars_and_panels) {
  EXPECT_EQ(matrix(R"(sum by (level, detected_level) (count_over_time({service_name=~".+"} | drop __error__[1m])))"),
            R"({"detected_level":"error","level":"error"} 2=1{"detected_level":"info","level":"info"} 1=1 2=2)");
  // Current versions add an offset, which moves the line at exactly two minutes into the next bar.
  EXPECT_EQ(matrix(R"(sum by (level,detected_level)(count_over_time({level="info"} | drop __error__[1m] offset 1ns)))"),
            R"({"detected_level":"info","level":"info"} 1=1 2=1 3=1)");
  EXPECT_EQ(matrix(R"(sum(rate({}[2m])) * 120)"), "{} 1=1 2=4 3=3");
  EXPECT_EQ(matrix(R"(sum(bytes_over_time({}[1m] |= "stored")) by (user))"), R"({"user":"u1"} 1=8)");
  EXPECT_EQ(matrix(R"(sum(count_over_time({level="error"}[3m])) / sum(count_over_time({}[3m])))"), "{} 2=0.25 3=0.25");
  EXPECT_EQ(matrix(R"(topk(1, sum by (level) (count_over_time({}[3m]))))"), R"({"level":"info"} 1=1 2=3 3=3)");
  EXPECT_EQ(matrix(R"(count(count_over_time({}[1m])) - 2 * (1 + 1))"), "{} 1=-3 2=-2");
  EXPECT_EQ(matrix(R"(avg without (level) (sum by (level) (count_over_time({}[1m]))))"), "{} 1=1 2=1.5");
}

TEST_F(LokiApiTest, compares_and_matches_series) {
  const std::string levels = "sum by (level) (count_over_time({}[1m]))";
  const std::string errors = R"(sum(count_over_time({level="error"}[1m])))";
  const std::pair<std::string, std::string> cases[] = {
      {levels + " > 1", R"({"level":"info"} 2=2)"},
      {levels + " >= bool 1 + 1", R"({"level":"error"} 2=0{"level":"info"} 1=0 2=1)"},
      {errors + " or vector(0)", "{} 0=0 1=0 2=1 3=0"},
      {levels + " unless on () " + errors, R"({"level":"info"} 1=1)"},
      {levels + " and ignoring (level) " + errors + " > 0", R"({"level":"error"} 2=1{"level":"info"} 2=2)"},
      {levels + " / on () group_left sum(count_over_time({}[2m]))",
       R"({"level":"error"} 2=0.25{"level":"info"} 1=1 2=0.5)"},
      {"vector(1) / (" + errors + " or vector(0)) > 0", "{} 2=1"},
      {errors + " * 2 ^ 3 ^ 2 % 500", "{} 2=12"},
      {R"~(label_replace()~" + levels + R"~( > 1, "a", "$1\"", "level", "(.).*"))~",
       R"({"a":"i\"","level":"info"} 2=2)"},
      {R"(absent_over_time({service_name="user", level=~"info"}[1m]))", R"({"service_name":"user"} 0=1 1=1 3=1)"},
  };
  for (const auto& [query, expected] : cases) EXPECT_EQ(matrix(query), expected) << query;
  const boost::json::value sorted =
      get("query", "sort_desc(" + levels + ")", "&time=" + std::to_string(start_ + 120'000'000'000));
  EXPECT_EQ(sorted.at_pointer("/data/result/0/metric/level"), "info");
}

TEST_F(LokiApiTest, computes_with_unwrapped_labels) {
  store_->append({line("web", 30, "n=4 t=1s s=1KiB"), line("web", 10, "n=2 t=500ms s=1kB"), line("web", 20, "n=9"),
                  line("web", 90, "n=x"), line("web", 100, "n=6"), line("web", 110, "none")});
  const std::string lines = R"({service_name="web"} | logfmt | keep n | unwrap n | __error__="" [1m]))";
  const std::pair<std::string, std::string> cases[] = {
      {"sum_over_time(", "{} 1=15 2=6"},  {"avg_over_time(", "{} 1=5 2=6"},
      {"min_over_time(", "{} 1=2 2=6"},   {"max_over_time(", "{} 1=9 2=6"},
      {"first_over_time(", "{} 1=2 2=6"}, {"last_over_time(", "{} 1=4 2=6"},
      {"rate(", "{} 1=0.25 2=0.1"},       {"quantile_over_time(0.75,", "{} 1=6.5 2=6"}};
  for (const auto& [function, expected] : cases) EXPECT_EQ(matrix(function + lines), expected) << function;
  EXPECT_EQ(matrix(R"(stddev_over_time({service_name="web"} | logfmt | unwrap duration(t) [1m]) by (level))"),
            R"({"level":"info"} 1=0.25)");
  EXPECT_EQ(matrix(R"(sum(sum_over_time({service_name="web"}[1m] offset 1m | logfmt | unwrap bytes(s))))"),
            "{} 2=2024");
  // An average of averages is not the average of the lines.
  EXPECT_EQ(matrix(R"(avg(avg_over_time({service_name="web"} |= "t=" | logfmt | unwrap n [1m])))"), "{} 1=3");
}

TEST_F(LokiApiTest, parses_and_formats_lines) {
  const std::array<std::string, 3> cases[] = {
      {R"(10.0.0.1 - "GET /a" 200)",
       R"(| pattern `<ip> <_> "<verb> <path>" <status>` | line_format "{{.status}} {{.path}} {{.ip}}")",
       "200 /a 10.0.0.1"},
      {"took 12 ms", R"(| regexp `(?P<n>\d+) (?P<user>\w+)` | line_format "{{.n}}{{.user_extracted}}")", "12ms"},
      {R"({"a":{"b c":[1,{"d":2}]},"e":3,"f":4})",
       R"(| json x=`a["b c"][1].d`, y="a", e | line_format "{{.x}}{{.y}}{{.e}}{{.f}}")", R"(2{"b c":[1,{"d":2}]}3)"},
      {"a=1 b=2 c=3", R"(| logfmt --strict x="a", c | line_format "{{.x}}{{.b}}{{.c}}")", "13"},
      {R"(a=1 b="2)", R"(| logfmt --strict | line_format "{{.a}}{{.b}}{{.__error__}}")", "1LogfmtParserErr"},
      {"plain", R"(| json | __error__="")", "none"},
      {R"({"log":"a=7"})", R"(| json | line_format "{{.log}}!" | logfmt |= "7!" | a="7!")", "a=7!"},
      {"a=1", R"(| logfmt | label_format b=a, user="{{.user | upper}}" | user="U1" | line_format "{{.a}}/{{.b}}")",
       "/1"},
      {"a=1 b=2", R"(| logfmt | drop a="1", b="9", user | line_format "{{.a}}{{.b}}{{.user}}")", "2"},
      {"a=1 b=2", R"(| keep user | logfmt | keep a="9", b, user | line_format "{{.a}}{{.b}}{{.user}}{{.level}}")",
       "2u1"},
      {"s=1.5KB", "| logfmt | s > 1KiB s <= 1500b", "s=1.5KB"},
      {"s=1000", "| logfmt | s > 1KB", "none"},
      {"\x1b[31mred\x1b[0m x", R"(| decolorize |> "red <_>" !> "<_>y")", "red x"},
      {"故障 x", R"(| line_format `{{ __line__ | trunc 4 }}|{{ alignRight 3 .user }}|{{ .no | default "-" }}`)",
       "故| u1|-"},
      {"n=7", R"(| logfmt | line_format `{{ div (mul .n 3) 2 }} {{ divf .n 2 }}`)", "10 3.5"},
      {"x", R"~(| line_format `{{ regexReplaceAll "u(.)" .user "${1}x" | replace "x" "$1" }}`)~", "1$1"},
      {"x", R"(| line_format `{{ __timestamp__ | unixEpoch }}`)", std::to_string(start_ / fixtures::kLogSecond + 5)},
      {"kept", R"(| line_format `{{ div 1 0 }}` | __error__="TemplateFormatErr")", "kept"},
      {"kept", R"(| line_format `{{ repeat 99999999999 "ab" }}` | __error_details__=~".*longer than.*")", "kept"},
      {"kept",
       R"(| line_format `{{ range 9999 }}{{ $a := repeat 999999 "a" }}{{ end }}` | __error_details__=~".*steps")",
       "kept"},
      {"a=" + std::string(200'000, 'x'),
       R"(| logfmt | line_format `{{range 99}}{{$a := args $}}{{end}}` | line_format "{{.__error_details__}}")",
       "more than 10000 steps"},
  };
  for (const auto& [message, stages, expected] : cases) {
    EXPECT_EQ(output(line("app", 5, message, {{"user", "u1"}}), stages), expected) << stages;
  }
}

TEST_F(LokiApiTest, json_succeeds_on_a_line_that_was_printed_as_json) {
  const std::vector<LogField> fields{
      {"req.path", "/pay"}, {"req.body.size", "7", true}, {"items", R"([{"id":"i1"}])"}, {"no", "null", true}};
  const std::pair<std::string, std::string> cases[] = {
      {R"(| json | __error__="" | req_path="/pay" | req_path_extracted="")", "paid"},
      {R"(| json p="req.path" | p="/pay" | __error__="")", "paid"},
      {R"(| json p="fields.req.path", q=`["req.path"]`, i="items[0].id" | line_format "{{.p}}{{.q}}{{.i}}")",
       "/pay/payi1"},
      {R"(| json n="no", missing | n="" | missing="" | __error__="")", "paid"},
      {R"(| json r="req", m="msg", l="level" | line_format "{{.r}} {{.m}} {{.l}}")",
       R"({"path":"/pay","body":{"size":7}} paid info)"},
      {R"(| json | msg="paid" | line_format "{{.message}}!")", "paid!"},
      {R"(| line_format "text" | json | __error__="")", "none"}};
  for (const PrintedJson form : {PrintedJson::kYes, PrintedJson::kUnrecorded}) {
    for (const auto& [stages, expected] : cases) EXPECT_EQ(output(printed(form, fields), stages), expected) << stages;
  }
  EXPECT_EQ(output(printed(PrintedJson::kYes, {}), R"(| json | __error__="")"), "paid");
}

TEST_F(LokiApiTest, json_fails_on_plain_text_with_or_without_attributes) {
  const auto old = [this](std::vector<LogField> fields) {
    return printed(PrintedJson::kUnrecorded, std::move(fields));
  };
  for (const LogLine& plain : {printed(PrintedJson::kNo, {{"a", "1"}}), line("app", 5, "paid", {{"a", "1"}}), old({}),
                               old({{"log.truncated", "true", true}}), old({{"a", "1"}, {"otel.scope.name", "sdk"}}),
                               old({{"log.file.name", "app.log"}})}) {
    EXPECT_EQ(output(plain, R"(| json | __error__="JSONParserErr")"), "paid") << outputs_;
  }
}

TEST_F(LokiApiTest, line_filters_search_the_fields_of_printed_json) {
  const LogLine paid = printed(PrintedJson::kYes, {{"order", "ORDER-17"}});
  EXPECT_EQ(output(paid, R"(|= "DER-1" |= "paid" |~ `R-\d+` != "ORDER-18")"), "paid");
  EXPECT_EQ(output(printed(PrintedJson::kUnrecorded, paid.fields), R"(|= "ORDER-17")"), "paid");
  for (const char* stages : {R"(!= "ORDER-17")", R"(!~ "R-1")", R"(| line_format "x" |= "ORDER-17")"}) {
    EXPECT_EQ(output(paid, stages), "none") << stages;
  }
  EXPECT_EQ(output(printed(PrintedJson::kNo, paid.fields), R"(|= "ORDER-17")"), "none");

  // These fill compressed blocks, which have filters.
  LogLine many = paid;
  many.message = "A" + std::string(50'000, '.');
  store_->append(std::vector(100, many));
  EXPECT_EQ(letters(R"({service_name="app"} |= "ORDER-17")").size(), 100U);
}

TEST_F(LokiApiTest, accepts_the_spellings_that_loki_accepts) {
  const std::pair<std::string, std::string> cases[] = {
      {R"(| regexp `t=(?<n>\d+)` | line_format "{{.n}}")", "7"},
      {R"(|~ `(?<a>t)=` | user=~`(?<b>u)1` | line_format `{{ regexReplaceAll "(?<c>u)." .user "${c}" }}`)", "u"},
      {R"(!~ `[(?<x]` !~ `[](?<x]` !~ `[[:cntrl:](?<x]` !~ `\(?<P` | line_format "P is no part of a class")",
       "P is no part of a class"},
      {R"(| line_format "(?<x" |~ `\Q(?<x\E` |~ `^\(?\?<x`)", "(?<x"},
      {R"(| logfmt | t == 7000µs | t > 6ms999µs | line_format "{{.t}}")", "7ms"},
      {R"(|= "no" OR "t=" | LOGFMT | t > 1h Or t < 1s AND user="u1" | Line_Format "{{.t}}")", "7ms"},
      {R"(| logfmt | JSON != "b" OR="P" | Keep != "x" | line_format "{{.JSON}}")", "a"}};
  for (const auto& [stages, expected] : cases) {
    EXPECT_EQ(output(line("app", 5, "t=7ms JSON=a OR=P", {{"user", "u1"}}), stages), expected) << stages;
  }
  EXPECT_EQ(matrix(R"(SUM BY (level) (COUNT_OVER_TIME({level="error"}[1m] OFFSET 1m)) > BOOL 0 AND ON () VECTOR(1))"),
            R"({"level":"error"} 3=1)");
  EXPECT_EQ(matrix(R"(Sum(Sum_Over_Time({service_name="user"} | logfmt | UNWRAP DURATION(took) [1m])))"), "{} 2=0.25");
  EXPECT_EQ(matrix(R"~(label_replace(vector(1), "a", "x$n", "b", "(?<n>.*)"))~"), R"({"a":"x"} 0=1 1=1 2=1 3=1)");
  EXPECT_EQ(call("query_range", R"({} |~ `(?<=a)b`)").status, 400);
}

TEST_F(LokiApiTest, parsers_and_templates_give_the_results_of_loki) {
  const std::array<std::string, 3> cases[] = {
      {R"({"a":1,"b":{"c":"x\"}","c":[]},"\u0061":2})", R"(| json | line_format "{{.a}}{{.b_c}}")", R"(1x"})"},
      {R"( [true, {"a" : -1.5e0, "a":null} ])", R"(| json v="[1].a" | line_format "<{{.v}}>")", "<-1.5>"},
      {"z=1 a=b=c", R"(| logfmt --strict | line_format "{{.z}}{{.a}}{{.__error__}}")", "1LogfmtParserErr"},
      {R"(a="b=c")", R"(| logfmt --strict | line_format "{{.a}}{{.__error__}}")", "b=c"},
      {"a=b=c", R"(| logfmt | line_format "{{.a}}{{.__error__}}")", "b=c"},
      {R"({"level":"INFO"})", R"(| json | level="info" | line_format "{{.level}}")", "INFO"},
      {"level=INFO", R"(| logfmt | label_format level="x" | line_format "{{.level}}")", "x"},
      {"plain", R"(| line_format "{{.level}}")", "info"}};
  for (const auto& [message, stages, expected] : cases) {
    EXPECT_EQ(output(line("app", 5, message), stages), expected) << stages;
  }
}

TEST_F(LokiApiTest, the_limit_on_series_applies_to_the_result) {
  for (int n = 0; n < 600; ++n) store_->append({line("many", 5, "x", {{"id", std::to_string(n % 599)}})});
  EXPECT_EQ(matrix(R"(topk(1, sum by (id) (count_over_time({service_name="many"}[1m]))))"), R"({"id":"0"} 1=2)");
  const http::Response refused =
      call("query_range",
           R"(count(count_over_time({service_name="many"}[1m])) + count(rate({}[1m])) + count(bytes_rate({}[1m])))",
           "&step=17ms");
  EXPECT_TRUE(refused.body.bytes().contains("series exceed")) << refused.body.bytes().substr(0, 200);
}

TEST_F(LokiApiTest, the_number_of_series_is_a_setting) {
  LogSearcher narrow(*store_, 1);
  http::Routes routes;
  add_loki_routes(routes, narrow);
  const std::string target = "/loki/api/v1/query?query=" + http::percent_encode("rate({}[1h])") +
                             "&time=" + std::to_string(start_ + 180'000'000'000);
  EXPECT_EQ(skerry::testing::send_request(routes_, "GET", target).status, 200);
  const http::Response refused = skerry::testing::send_request(routes, "GET", target);
  EXPECT_TRUE(refused.body.bytes().contains("telemetry.logs.max_query_series")) << refused.body.bytes();
}

TEST_F(LokiApiTest, explains_what_it_refuses) {
  std::vector<LogLine> lines;
  for (int n = 0; n < 600; ++n) lines.push_back(line("flood", 5, "x", {{"id", random_id()}}));
  store_->append(std::move(lines));
  const std::pair<std::string, std::string> cases[] = {
      {"", "column 1: expected a selector"},
      {R"({a="b")", "expected '}'"},
      {R"({a="b} )", "no closing quote"},
      {R"({} |~ "(")", "invalid regular expression"},
      {R"({} |~ "\d")", "use backticks"},
      {R"({} | line_format "{{ nope }}")", "function \"nope\" is not defined"},
      {R"({} | pattern "<a><b>")", "text between two captures"},
      {R"({} | regexp "a+")", "named group"},
      {R"({} | json a="b[")", "expected a path"},
      {R"({} | unwrap a)", "needs a range function"},
      {R"(quantile_over_time(0.5, {}[1m]))", "needs | unwrap"},
      {R"(count_over_time({} | unwrap a [1m]))", "does not take | unwrap"},
      {R"(sum_over_time({} | unwrap user [1m]))", R"(cannot unwrap user="u1")"},
      {R"(increase({}[1m]))", "'increase' is not a supported function"},
      {R"(vector(1) or 1)", "parse error: "},
      {R"(sum by (level) (rate({}[1m])) / on () sum by (user) (rate({}[1m])))", "match"},
      {R"(rate({}[$__auto]))", "expected a duration"},
      {std::string(5000, '('), "too complex"},
      {R"(rate({}[1m]))", "more than 500 series"},
  };
  for (const auto& [query, expected] : cases) {
    const http::Response response = call("query_range", query);
    EXPECT_EQ(response.status, 400) << query;
    EXPECT_TRUE(std::string(response.body.bytes()).contains(expected)) << response.body.bytes();
  }
  EXPECT_EQ(call("query", "{}").status, 400);
  EXPECT_EQ(call("query_range", "vector(1)", "&step=1ms").status, 400);
  EXPECT_EQ(call("query_range", "vector(1)", "&step=0").status, 400);
}

TEST_F(LokiApiTest, tails_recent_and_new_lines) {
  Runtime runtime({.workers = 1});
  const Result<> result = runtime.run([&]() -> Task<> {
    http::Server server(routes_.handler());
    const net::Address address = co_await server.listen(*net::Address::from_ip("127.0.0.1", 0));
    const std::string url = "ws://" + address.to_string() + "/loki/api/v1/tail?since=3h&limit=1&query=";
    http::WebSocket socket = co_await http::WebSocket::connect(url + http::percent_encode(R"({service_name="order"})"));
    const auto recent = co_await socket.receive();
    EXPECT_TRUE(recent->data.contains("B payment failed") && !recent->data.contains("A stored")) << recent->data;
    store_->append({line("user", 200, "other"), line("order", 200, "fresh")});
    const auto fresh = co_await socket.receive();
    EXPECT_EQ(boost::json::parse(fresh->data).at("streams").at(0).at("values").at(0).at(1), "fresh");
    co_await socket.close();
    http::WebSocket refused = co_await http::WebSocket::connect(url + "%7B");
    const auto nothing = co_await refused.receive();
    EXPECT_TRUE(!nothing && refused.closed()->reason.contains("parse error"));
    co_await server.stop(std::chrono::seconds(30));
  });
  EXPECT_TRUE(result.has_value()) << result.error().to_string();
}

}  // namespace
}  // namespace skerry::platform::collector
