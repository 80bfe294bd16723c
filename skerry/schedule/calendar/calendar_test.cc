// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/calendar/calendar.h"

#include <gtest/gtest.h>

#include "skerry/base/internal/rfc3339.h"

namespace skerry::schedule::internal {
namespace {

using namespace std::chrono_literals;

std::int64_t utc_ms(const std::string& minute) {
  return parse_rfc3339(minute + ":00Z").value().whole.time_since_epoch() / 1ms;
}

// The next three moments in UTC, without the year.
std::string next_three(const When& when, const std::string& after, const Options& options = {}) {
  const Calendar calendar = Calendar::load(when, options).value();
  std::string text;
  std::int64_t time = utc_ms(after);
  for (int i = 0; i < 3; ++i) {
    time = calendar.next_after(time).value();
    text += " " + format_rfc3339<std::chrono::seconds>(time / 1000).substr(5, time % 60'000 == 0 ? 11 : 14);
  }
  return text.substr(1);
}

TEST(Calendar, ignores_the_line_end_of_an_expression_from_a_file) {
  EXPECT_EQ(next_three("0 7 * * *\r\n", "2030-01-01T00:00"), "01-01T07:00 01-02T07:00 01-03T07:00");
}

TEST(Calendar, reads_every_form_of_expression) {
  const std::pair<When, const char*> cases[] = {{"* * * * *", "01-01T00:01 01-01T00:02 01-01T00:03"},
                                                {"*/25 * * * * ?", "01-01T00:00:25 01-01T00:00:50 01-01T00:01"},
                                                {" 5/30\t9-17/8  * * * ", "01-01T09:05 01-01T09:35 01-01T17:05"},
                                                {"0 7 * * mon", "01-07T07:00 01-14T07:00 01-21T07:00"},
                                                {"0 0 * * SAT-SUN", "01-05T00:00 01-06T00:00 01-12T00:00"},
                                                {"0 0 * * 7", "01-06T00:00 01-13T00:00 01-20T00:00"},
                                                {"0 0 * * 3/2", "01-02T00:00 01-04T00:00 01-09T00:00"},
                                                {"0 0 13 * FRI", "01-04T00:00 01-11T00:00 01-13T00:00"},
                                                {"0 0 31 * *", "01-31T00:00 03-31T00:00 05-31T00:00"},
                                                {"0 0 L FEB *", "02-28T00:00 02-28T00:00 02-29T00:00"},
                                                {"0 0 ? 1,3-4 MON#2", "01-14T00:00 03-11T00:00 04-08T00:00"},
                                                {"0 0 * 2 MON#5", "02-29T00:00 02-29T00:00 02-29T00:00"},
                                                {"@monthly", "02-01T00:00 03-01T00:00 04-01T00:00"},
                                                {"@every 1h30m", "01-01T01:30 01-01T03:00 01-01T04:30"},
                                                {90s, "01-01T00:01:30 01-01T00:03 01-01T00:04:30"}};
  for (const auto& [when, moments] : cases) EXPECT_EQ(next_three(when, "2030-01-01T00:00"), moments) << when.text();
}

TEST(Calendar, says_what_is_wrong_with_an_expression) {
  const std::pair<When, const char*> cases[] = {{"", "got 0"},
                                                {"0 0 0 * * * 2030", "got 7"},
                                                {"60 * * * *", "minute: "},
                                                {"*/0 * * * *", "minute: "},
                                                {"*/90 * * * *", "minute: "},
                                                {"1, * * * *", "minute: "},
                                                {"0 22-2 * * *", "hour: "},
                                                {"0 0 0 * *", "day of the month: "},
                                                {"0 0 * * MONDAY", "day of the week: "},
                                                {"0 0 30 2 *", "never run"},
                                                {"0 0 */2 * MON", "disagree"},
                                                {"CRON_TZ=UTC 0 0 * * *", "`zone`"},
                                                {"@reboot", "@hourly"},
                                                {1500ms, "whole seconds"},
                                                {0s, "whole seconds"},
                                                {-5s, "whole seconds"},
                                                {"@every 999w", "366d"}};
  for (const auto& [when, part] : cases) {
    const Result<Calendar> calendar = Calendar::load(when, {});
    ASSERT_FALSE(calendar) << when.text();
    EXPECT_TRUE(calendar.error().message().contains(part)) << calendar.error().message();
  }
}

TEST(Calendar, a_time_of_day_runs_once_when_the_clocks_change) {
  const Options berlin{.zone = "Europe/Berlin"};
  EXPECT_EQ(next_three("30 2 * * *", "2024-03-30T00:00", berlin), "03-30T01:30 03-31T01:00 04-01T00:30");
  EXPECT_EQ(next_three("30 2 * * *", "2024-10-26T00:00", berlin), "10-26T00:30 10-27T00:30 10-28T01:30");
  EXPECT_EQ(next_three("30 2 * * *", "2024-10-27T01:10", berlin), "10-28T01:30 10-29T01:30 10-30T01:30");
  EXPECT_EQ(next_three("0,30 2,3 * * *", "2024-03-31T00:00", berlin), "03-31T01:00 03-31T01:30 04-01T00:00");
  EXPECT_EQ(next_three(24h, "2024-03-30T00:00", berlin), "03-30T23:00 03-31T22:00 04-01T22:00");
}

TEST(Calendar, a_job_can_follow_the_clock) {
  const Options berlin{.zone = "Europe/Berlin", .daylight_saving = DaylightSaving::kFollowClock};
  EXPECT_EQ(next_three("30 2 * * *", "2024-03-30T00:00", berlin), "03-30T01:30 04-01T00:30 04-02T00:30");
  EXPECT_EQ(next_three("30 2 * * *", "2024-10-27T00:00", berlin), "10-27T00:30 10-27T01:30 10-28T01:30");
}

TEST(Calendar, an_hourly_job_keeps_its_pace_when_the_clocks_change) {
  const Options berlin{.zone = "Europe/Berlin"};
  EXPECT_EQ(next_three("30 * * * *", "2024-03-31T00:00", berlin), "03-31T00:30 03-31T01:30 03-31T02:30");
  EXPECT_EQ(next_three(30min, "2024-10-27T00:00", berlin), "10-27T00:30 10-27T01:00 10-27T01:30");
}

TEST(Calendar, copes_without_a_midnight_half_an_hour_or_a_whole_day) {
  EXPECT_EQ(next_three("@weekly", "2018-10-27T00:00", {.zone = "America/Sao_Paulo"}),
            "10-28T03:00 11-04T03:00 11-11T02:00");
  EXPECT_EQ(next_three("15 2 * * *", "2024-10-04T00:00", {.zone = "Australia/Lord_Howe"}),
            "10-04T15:45 10-05T15:30 10-06T15:15");
  EXPECT_EQ(next_three("0 12 * * *", "2011-12-29T00:00", {.zone = "Pacific/Apia"}),
            "12-29T22:00 12-30T10:00 12-30T22:00");
}

TEST(Calendar, finds_the_latest_of_millions_of_moments) {
  const Calendar january = Calendar::load("* * * * JAN *", {}).value();
  const std::int64_t last = utc_ms("2030-02-01T00:00") - 1000;
  EXPECT_EQ(january.latest(0, utc_ms("2030-12-01T00:00")), last);
  EXPECT_EQ(january.latest(last - 1, last), last);
  EXPECT_EQ(january.latest(last, utc_ms("2030-12-01T00:00")), std::nullopt);
}

}  // namespace
}  // namespace skerry::schedule::internal
