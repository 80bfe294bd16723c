// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/overview/failing_requests.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

/// A server span of the service `process`, which has failed if it has a message.
std::string span_json(std::string_view id, std::string_view parent, std::string_view process, std::string_view name,
                      std::string_view message) {
  return fmt::format(R"({{"spanID":"{}","references":[{{"spanID":"{}"}}],"processID":"{}","operationName":"{}","tags":[
      {{"key":"span.kind","value":"server"}},{{"key":"error","value":{}}},
      {{"key":"otel.status_description","value":"{}"}}]}})",
                     id, parent, process, name, !message.empty(), message);
}

std::string trace_json(const std::string& spans) {
  return R"({"data":[{"traceID":"ab","processes":{"g":{"serviceName":"gateway"},"o":{"serviceName":"order"},
      "p":{"serviceName":"payment"}},"spans":[)" +
         spans + "]}]}";
}

TEST(FailingRequests, reports_a_cascade_once_with_its_innermost_cause) {
  const std::string trace = trace_json(span_json("1", "", "g", "POST /api/orders", "Service Unavailable") + "," +
                                       span_json("2", "1", "o", "Place", "cannot charge") + "," +
                                       span_json("3", "2", "p", "Charge", "the bank does not respond") + "," +
                                       span_json("4", "2", "p", "Audit", ""));
  std::vector<FailingOperation> operations{
      {"payment", "Charge", 0.5}, {"gateway", "POST /api/orders", 0.12}, {"order", "Place", 0.12}};
  for (FailingOperation& failing : operations) failing.origin = origin_in(trace, failing);
  const std::vector<Problem> problems = problems_of(operations);
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_EQ(problems[0].title, "POST /api/orders fails for 12 % of requests");
  EXPECT_EQ(problems[0].cause, "Charge in payment: the bank does not respond");
  EXPECT_EQ(problems[0].link, "#/trace/ab?span=3");
  EXPECT_EQ(problems[0].service, "payment");
}

TEST(FailingRequests, links_to_the_search_when_there_is_no_trace) {
  FailingOperation failing{"order", "Place", 1, 0.5};
  for (const char* traces : {R"({"data":[]})", "<html>"}) EXPECT_FALSE(origin_in(traces, failing));
  const std::vector<Problem> problems = problems_of({failing});
  EXPECT_EQ(problems.at(0).title, "Place of order fails for 100 % of requests");
  EXPECT_EQ(problems.at(0).cause, "30 failures in the last minute");
  EXPECT_EQ(problems.at(0).link, "#/traces?service=order&errors=1");
}

TEST(FailingRequests, reports_a_service_that_fails_without_a_failed_request_span_once) {
  const ServiceMap map{{{"o", "order"}, {"p", "points"}, {"m", "mail"}, {"b", "bank", NodeKind::kExternal}},
                       {{"o", "p", false, 4, 1}, {"o", "m", true, 2, 2}, {"o", "b", false, 1, 1}}};
  const auto titles = [&map](const std::vector<FailingOperation>& operations,
                             const std::map<std::string, double>& counted) {
    std::vector<std::string> found;
    for (const Problem& problem : further_problems_of(operations, map, counted)) found.push_back(problem.title);
    return found;
  };
  using Titles = std::vector<std::string>;
  const std::string mail = "mail fails 100 % of the events from order";
  EXPECT_EQ(titles({}, {}), (Titles{"points fails 25 % of the calls from order", mail}));
  EXPECT_EQ(titles({}, {{"points", 0.5}}), (Titles{"points fails 50 % of its requests", mail}));
  EXPECT_EQ(titles({{"order", "Place", 1}}, {{"order", 1}}), Titles{mail});
}

TEST(FailingRequests, ends_on_spans_that_are_their_own_ancestors) {
  const std::string trace =
      trace_json(span_json("1", "2", "o", "Place", "one") + "," + span_json("2", "1", "p", "Charge", "two"));
  EXPECT_TRUE(origin_in(trace, {"order", "Place"}));
}

}  // namespace
}  // namespace skerry::platform::dashboard
