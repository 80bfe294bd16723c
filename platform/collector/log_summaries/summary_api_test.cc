// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/log_summaries/summary_api.h"

#include <boost/json/parse.hpp>
#include <fmt/core.h>

#include "platform/collector/logs/log_time.h"
#include "platform/collector/testing/log_lines.h"
#include "skerry/testing/http.h"

namespace skerry::platform::collector {
namespace {

class LogSummaryTest : public fixtures::LogStoreFixture {
 protected:
  LogSummaryTest() { add_log_summary_routes(routes_, searcher_); }

  /// For the first two minutes.
  boost::json::value get(const std::string& path, const std::string& filters = "", int status = 200) {
    const http::Response response = skerry::testing::send_request(
        routes_, "GET",
        fmt::format("/api/logs/{}?from={}&to={}{}", path, start_, start_ + 120 * kLogTicksPerSecond, filters));
    EXPECT_EQ(response.status, status) << response.body.bytes();
    return boost::json::parse(response.body.bytes());
  }
  LogLine thrown(const std::string& service, int seconds, std::string_view function) const {
    LogLine one = line(service, seconds, fmt::format("Error: no order {0}\n  at {1} (/a.js:{0}:1)", seconds, function));
    one.severity = Severity::kError;
    return one;
  }

  LogSearcher searcher_{*store_};
  http::Routes routes_;
};

TEST_F(LogSummaryTest, counts_the_matching_lines_of_each_step_by_level) {
  store_->append({line("cart", 0, "a"), line("cart", 0, "b"), line("cart", 120, "late"), thrown("cart", 119, "f")});
  const boost::json::value levels = get("volume").at("levels");
  ASSERT_EQ(levels.as_array().size(), 2U);
  EXPECT_EQ(levels.at(0).at("counts").at(0), 2);
  EXPECT_EQ(levels.at(1).at("level"), "error");
  EXPECT_EQ(levels.at(1).at("counts").as_array().size(), 120U);
  EXPECT_EQ(levels.at(1).at("counts").at(119), 1);
  EXPECT_EQ(get("volume", "&level=error").at("levels").as_array().size(), 1U);
  EXPECT_EQ(get("volume", "&query=" + http::percent_encode(R"({service_name="cart"} |= "b")"))
                .at("levels")
                .at(0)
                .at("counts")
                .at(0),
            1);
  EXPECT_TRUE(get("volume", "&service=other").at("levels").as_array().empty());
  get("volume", "&query=%7B", 400);
  get("volume", "&servise=cart", 400);
  get("volume", "&since=1h", 400);
}

TEST_F(LogSummaryTest, groups_exceptions_across_services_and_finds_their_lines) {
  store_->append({thrown("cart", 1, "rare"), thrown("cart", 9, "pay"), line("cart", 3, "fine")});
  store_->append({thrown("till", 2, "pay")});
  const boost::json::value groups = get("exceptions").at("exceptions");
  ASSERT_EQ(groups.as_array().size(), 2U);
  const boost::json::value& often = groups.at(0);
  EXPECT_EQ(often.at("count"), 2);
  EXPECT_EQ(often.at("message"), "no order <*>");
  EXPECT_EQ(often.at("services"), boost::json::parse(R"(["cart", "till"])"));
  EXPECT_EQ(often.at("first_seen").as_string(), format_log_time(start_ + 2 * kLogTicksPerSecond));
  EXPECT_EQ(often.at("last_seen").as_string(), format_log_time(start_ + 9 * kLogTicksPerSecond));
  EXPECT_EQ(often.at("sample"), "Error: no order 9\n  at pay (/a.js:9:1)");
  EXPECT_EQ(groups.at(1).at("message"), "no order 1");
  const std::string lines = "exceptions/" + std::string(often.at("id").as_string());
  EXPECT_EQ(get(lines).at("data").at("result").as_array().size(), 2U);
  EXPECT_EQ(get(lines, "&service=till").at("data").at("result").as_array().size(), 1U);
}

TEST_F(LogSummaryTest, counts_the_lines_beyond_the_last_group) {
  for (std::size_t number = 0; number < kMaxExceptionGroups + 3; ++number) {
    store_->append({thrown("cart", 1, fmt::format("f{}", number))});
  }
  const boost::json::value found = get("exceptions");
  EXPECT_EQ(found.at("exceptions").as_array().size(), kMaxExceptionGroups);
  EXPECT_EQ(found.at("omitted"), 3);
}

}  // namespace
}  // namespace skerry::platform::collector
