// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/traces/jaeger/jaeger_v3.h"

#include <gtest/gtest.h>

#include "platform/collector/testing/traces.h"
#include "platform/collector/traces/jaeger/jaeger_json.h"

namespace skerry::platform::collector {
namespace {

Result<TraceQuery> parse_with(QueryParameters more) {
  more.insert(more.end(), {{"query.serviceName", "order"},
                           {"query.startTimeMin", "1970-01-01T00:00:01.000000002Z"},
                           {"query.start_time_max", "1970-01-01T02:00:10 02:00"}});
  return parse_v3_query(more);
}

TEST(JaegerV3, reads_parameters_in_both_spellings) {
  const TraceQuery query = parse_with({{"query.operation_name", "all"},
                                       {"query.durationMin", "1.5ms"},
                                       {"query.duration_max", "2s"},
                                       {"query.num_traces", "7"},
                                       {"query.attributes", R"({"error":"true"})"}})
                               .value();
  EXPECT_EQ(query.service + " " + query.operation, "order all");
  EXPECT_EQ(std::pair(query.start_from, query.start_to), std::pair(1'000'000'002UL, 10'000'000'000UL));
  EXPECT_EQ(std::pair(query.min_duration, query.max_duration), std::pair(1'500'000UL, 2'000'000'000UL));
  EXPECT_EQ(query.limit, 7U);
  EXPECT_EQ(query.tags, (QueryParameters{{"error", "true"}}));
  EXPECT_EQ(parse_with({{"query.searchDepth", "0"}})->limit, 100U);
}

TEST(JaegerV3, errors_name_the_parameter) {
  for (const char* name :
       {"query.startTimeMin", "query.durationMax", "query.searchDepth", "query.attributes", "query.filter"}) {
    EXPECT_TRUE(parse_with({{name, "soon"}}).error().message().starts_with(std::string("parameter '") + name + "'"))
        << name;
  }
  EXPECT_FALSE(parse_with({{"query.startTimeMin", "2030-01-01T00:00:00Z"}}).has_value());
  EXPECT_FALSE(parse_v3_query({{"query.serviceName", "order"}}).has_value());
  EXPECT_FALSE(parse_v3_query({}).has_value());
}

TEST(JaegerV3, summarizes_a_trace) {
  const StoredTrace trace =
      fixtures::make_trace({{"order", {.span = 3, .parent = 9, .start = 1, .duration = 50, .failed = true}},
                            {"gateway", {.span = 1, .name = "POST", .start = 2}},
                            {"order", {.span = 2, .parent = 1, .start = 3}}});
  EXPECT_EQ(v3_summaries({trace}),
            R"({"summaries":[{"traceId":"aa000000000000000000000000000001","rootServiceName":"gateway",)"
            R"("rootOperationName":"POST","minStartTimeUnixNano":"1000000","maxEndTimeUnixNano":"51000000",)"
            R"("spanCount":3,"errorSpanCount":1,"orphanSpanCount":1,"services":[{"name":"gateway","spanCount":1},)"
            R"({"name":"order","spanCount":2,"errorSpanCount":1}]}]})");
}

TEST(JaegerV3, an_operation_without_a_kind_is_internal) {
  EXPECT_EQ(v3_operations({{"a", ""}, {"a", "internal"}, {"b", "server"}}, "internal"),
            R"({"operations":[{"name":"a","spanKind":"internal"}]})");
}

TEST(JaegerV3, integers_beyond_the_precision_of_javascript_are_strings_in_both_versions) {
  constexpr std::int64_t kSafe = (std::int64_t{1} << 53) - 1;
  const StoredTrace trace =
      fixtures::make_trace({{"order", {.numbers = {{"a", kSafe}, {"b", kSafe + 2}, {"c", -kSafe - 2}}}}});
  const std::string v1 = jaeger_traces({trace}, 0);
  EXPECT_TRUE(v1.contains(R"("type":"int64","value":9007199254740991})")) << v1;
  EXPECT_TRUE(v1.contains(R"("type":"int64","value":"9007199254740993"})")) << v1;
  EXPECT_TRUE(v1.contains(R"("type":"int64","value":"-9007199254740993"})")) << v1;
  EXPECT_TRUE(v3_traces({trace}).contains(R"({"key":"b","value":{"intValue":"9007199254740993"}})"));
}

}  // namespace
}  // namespace skerry::platform::collector
