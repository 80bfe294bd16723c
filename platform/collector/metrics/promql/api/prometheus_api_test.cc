// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/api/prometheus_api.h"

#include <gtest/gtest.h>

#include <optional>

#include "platform/collector/metrics/promql/api/responses.h"
#include "platform/collector/metrics/promql/memory_storage.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/testing/http.h"

namespace skerry::platform::collector::promql {
namespace {

using namespace std::chrono_literals;

/// Would take hours.
constexpr const char* kEndlessQuery = "/api/v1/query?query=sum_over_time(sum_over_time(vector(1)[20d:1s])[20d:1s])";

class Api : public ::testing::Test {
 protected:
  Api() {
    storage_.add(first_, {1000, 1});
    storage_.add(first_, {2500, 1e-7});
    storage_.add({{"__name__", "up"}, {"job", "web"}, {"service.name", "w\"b"}}, {9000, 1e21});
    api_.add_routes(routes_);
  }

  // Returns the status and the body.
  Task<std::string> send(http::Request request) {
    http::Response response = co_await routes_.handle(std::move(request));
    const std::string body = co_await response.body.read_all(1 << 20);
    co_return std::to_string(response.status) + " " + body;
  }
  Task<std::string> send_get(std::string path) { return send(testing::make_request("GET", std::move(path))); }

  std::string get(const std::string& path) {
    return runtime_.run([&] { return send_get("/api/v1/" + path); }).value();
  }

  static std::string success(const std::string& data) { return R"(200 {"status":"success","data":)" + data + "}"; }

  const Labels first_ = {{"__name__", "up"}, {"job", "api"}};
  MemoryStorage storage_;
  PrometheusApi api_{storage_, {.timeout = 1h, .max_concurrent = 1, .max_queued = 1}};
  http::Routes routes_;
  Runtime runtime_{{.workers = 1}};
};

TEST_F(Api, returns_each_type_of_result) {
  EXPECT_EQ(get("query?query=1%2B1&time=4"), success(R"({"resultType":"scalar","result":[4,"2"]})"));
  EXPECT_EQ(get("query?query='a'&time=-1.5"), success(R"({"resultType":"string","result":[-1.5,"a"]})"));
  EXPECT_EQ(get("query?query=max(up)&time=1970-01-01T00:00:10.05Z"),
            success(R"({"resultType":"vector","result":[{"metric":{},"value":[10.05,"1e+21"]}]})"));
  EXPECT_EQ(get("query_range?query=min(up)&start=0.001&end=3.001&step=1s"),
            success(R"({"resultType":"matrix","result":[{"metric":{},)"
                    R"("values":[[1.001,"1"],[2.001,"1"],[3.001,"1e-07"]]}]})"));
  EXPECT_EQ(get("query?query=up&time=5&lookback_delta=2s"), success(R"({"resultType":"vector","result":[]})"));
}

TEST_F(Api, lists_the_histograms_of_a_series_after_its_floats) {
  const NativeHistogram histogram{
      .count = 6, .sum = 1.5, .zero_threshold = 0.25, .zero_count = 1, .positive = {{1, 2}}, .negative = {{0, 3}}};
  const NativeHistogram empty;
  storage_.add({{"__name__", "h"}}, {1000, 0}, &histogram);
  storage_.add({{"__name__", "h"}}, {2000, 5});
  storage_.add({{"__name__", "h"}}, {3000, 0}, &empty);
  const std::string first =
      R"([1,{"count":"6","sum":"1.5","buckets":[[1,"-1","-0.5","3"],[3,"-0.25","0.25","1"],[0,"1","2","2"]]}])";
  EXPECT_EQ(get("query?query=h&time=1"),
            success(R"({"resultType":"vector","result":[{"metric":{"__name__":"h"},"histogram":)" + first + "}]}"));
  EXPECT_EQ(get("query_range?query=h&start=1&end=3&step=1"),
            success(R"({"resultType":"matrix","result":[{"metric":{"__name__":"h"},"values":[[2,"5"]],"histograms":[)" +
                    first + R"(,[3,{"count":"0","sum":"0"}]]}]})"));
}

TEST_F(Api, a_form_takes_precedence_over_the_url) {
  const auto post = [&] {
    return send(testing::make_request("POST", "/api/v1/query?query=1&time=4", {}, http::Body("query=2+*+3")));
  };
  EXPECT_EQ(runtime_.run(post), success(R"({"resultType":"scalar","result":[4,"6"]})"));
}

TEST_F(Api, lists_series_and_labels) {
  EXPECT_EQ(get("series?match[]=up&match[]={job='api'}&end=5"), success(R"([{"__name__":"up","job":"api"}])"));
  EXPECT_EQ(get("labels?start=-292273086-05-16T16:47:06Z"), success(R"(["__name__","job","service.name"])"));
  EXPECT_EQ(get("label/U__service_2e_name/values"), success(R"(["w\"b"])"));
  EXPECT_EQ(get("label/job/values?limit=1"), success(R"(["api"],"warnings":["results truncated due to limit"])"));
  EXPECT_TRUE(
      get("query?query=up&time=9&limit=1").ends_with(R"("]}]},"warnings":["results truncated due to limit"]})"));
}

TEST_F(Api, returns_exemplars_and_metadata) {
  storage_.add_exemplar(first_, {{{"trace_id", "ab"}}, {1500, 0.25}});
  storage_.add_metadata({"up", "gauge", "Health", ""});
  storage_.add_metadata({"other", "counter", "", ""});
  EXPECT_EQ(get("query_exemplars?query=rate(up[1m])/up&start=1&end=2"),
            success(R"([{"seriesLabels":{"__name__":"up","job":"api"},)"
                    R"("exemplars":[{"labels":{"trace_id":"ab"},"value":"0.25","timestamp":1.5}]}])"));
  EXPECT_EQ(get("metadata?metric=up"), success(R"({"up":[{"type":"gauge","help":"Health","unit":""}]})"));
  EXPECT_EQ(get("metadata?limit=1"), get("metadata?metric=up"));
}

TEST_F(Api, reports_errors_with_the_codes_of_prometheus) {
  for (const char* path : {"query", "query?query=up{", "query?query=1&time=now", "query?query=1&timeout=-1",
                           "query?query=1&limit=-1", "query?query=%zz", "query_range?query=1&start=0&end=1",
                           "query_range?query=1&start=2&end=1&step=1", "query_range?query=1&start=0&end=11001&step=1",
                           "query_range?query=up[1m]&start=0&end=1&step=1", "series", "labels?match[]=sum(up)"}) {
    EXPECT_TRUE(get(path).starts_with(R"(400 {"status":"error","errorType":"bad_data")")) << get(path);
  }
  EXPECT_TRUE(get("query?query=up/on()up&time=9").starts_with(R"(422 {"status":"error","errorType":"execution")"));
  const auto slow = runtime_.run([&] { return send_get(std::string(kEndlessQuery) + "&timeout=50ms"); });
  EXPECT_TRUE(slow->starts_with(R"(503 {"status":"error","errorType":"timeout")")) << *slow;
}

TEST_F(Api, a_full_queue_rejects_queries_and_cancellation_frees_it) {
  std::optional<std::string> rejected;
  const auto outcome = runtime_.run([&] {
    return with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 2; ++i) scope.go([&] { return send_get(kEndlessQuery); });
      do {
        co_await sleep(20ms);
        rejected = co_await send_get("/api/v1/labels");
      } while (rejected->starts_with("200"));
      scope.cancel();
    });
  });
  EXPECT_EQ(outcome.error().code(), Code::kCancelled);
  EXPECT_TRUE(rejected->starts_with(R"(503 {"status":"error","errorType":"unavailable")"));
  EXPECT_TRUE(get("labels").starts_with("200"));
}

TEST(QueryJsonTest, the_parts_make_the_same_text_whatever_their_size) {
  const QueryResult result{.type = ValueType::kMatrix,
                           .series = {{{{"a", "1"}}, {{1000, 1}, {2000, 2}}}, {{}, {{3000, 3}}}},
                           .warnings = {"w"},
                           .infos = {"i"}};
  for (const std::size_t size : {1, 70, 1000}) {
    QueryJson json(result, 0);
    std::string text;
    while (!json.is_complete()) text += json.next_part(size);
    EXPECT_EQ(text, R"({"status":"success","data":{"resultType":"matrix","result":[)"
                    R"({"metric":{"a":"1"},"values":[[1,"1"],[2,"2"]]},{"metric":{},"values":[[3,"3"]]}]},)"
                    R"("warnings":["w"],"infos":["i"]})");
  }
}

TEST_F(Api, lists_stay_within_the_memory_limit) {
  for (int i = 0; i < 100; ++i)
    storage_.add({{"__name__", "x"}, {"pad", std::string(5000, 'p') + std::to_string(i)}}, {0, 1});
  PrometheusApi limited(storage_, {.max_memory = {1024 * 1024}});
  http::Routes routes;
  limited.add_routes(routes);
  const auto list = [&](const std::string& path) {
    return runtime_.run([&] { return routes.handle(testing::make_request("GET", "/api/v1/" + path)); }).value();
  };
  for (const std::string path : {"series?match[]=x", "label/pad/values?"}) {
    EXPECT_EQ(list(path).status, 422) << path;
    EXPECT_TRUE(list(path).body.bytes().contains("telemetry.queries.max_memory")) << path;
    EXPECT_EQ(list(path + "&limit=5").status, 200) << path;
  }
}

}  // namespace
}  // namespace skerry::platform::collector::promql
