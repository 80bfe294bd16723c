// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/api/period.h"

#include <gtest/gtest.h>

namespace skerry::platform::dashboard {
namespace {

std::string period_text(std::string_view query) {
  const std::chrono::sys_days today = std::chrono::year(2026) / 3 / 1;
  const Result<PeriodQuery> read = PeriodQuery::parse(query, std::chrono::minutes(5), today + std::chrono::hours(12));
  return read ? read->period.query() : read.error().message();
}

TEST(Period, is_a_length_before_now_or_two_times) {
  EXPECT_EQ(period_text(""), "from=2026-03-01T11:55:00Z&to=2026-03-01T12:00:00Z");
  EXPECT_EQ(period_text("since=1h30m"), "from=2026-03-01T10:30:00Z&to=2026-03-01T12:00:00Z");
  EXPECT_EQ(period_text("minutes=60"), "from=2026-03-01T11:00:00Z&to=2026-03-01T12:00:00Z");
  EXPECT_EQ(period_text("to=2026-03-01T10:00:00%2B01:00&since=1d"),
            "from=2026-02-28T09:00:00Z&to=2026-03-01T09:00:00Z");
}

TEST(Period, ends_at_the_present) {
  EXPECT_EQ(period_text("from=2026-03-01T11:00:00Z&to=2026-03-01T13:00:00Z"),
            "from=2026-03-01T11:00:00Z&to=2026-03-01T12:00:00Z");
}

TEST(Period, names_the_parameter_that_is_wrong) {
  for (const auto& [query, name] :
       std::map<std::string, std::string>{{"since=soon", "since"},
                                          {"since=0s", "since"},
                                          {"since=99999d", "since"},
                                          {"minutes=0", "minutes"},
                                          {"from=12:00", "from"},
                                          {"from=2026-03-01T11:00:00Z&since=1h", "since"},
                                          {"from=2026-03-01T11:00:00Z&to=2026-03-01T10:00:00Z", "to"}}) {
    EXPECT_TRUE(period_text(query).starts_with(name + ": expected")) << period_text(query);
  }
}

}  // namespace

}  // namespace skerry::platform::dashboard
