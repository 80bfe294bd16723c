// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/time_interval_settings.h"

#include <gtest/gtest.h>

#include "platform/collector/alert_settings.h"
#include "platform/collector/metrics/promql/literals.h"
#include "platform/settings/fields.h"

namespace skerry::platform::collector {
namespace {

template <class Settings>
Result<Settings> settings_from(const std::string& yaml) {
  const SettingsDocument document = SettingsDocument::from_yaml(yaml).value();
  Settings settings;
  read_setting(document.root(), settings);
  if (Result<> valid = document.check(); !valid) return fail(std::move(valid));
  return settings;
}

/// "+" or "-" for each time, or the error.
std::string covered(const std::string& yaml, std::initializer_list<std::string> times) {
  const Result<TimeInterval> interval = settings_from<TimeInterval>(yaml);
  if (!interval) return interval.error().message();
  std::string marks;
  for (const std::string& time : times) {
    marks +=
        interval->contains(std::chrono::sys_seconds(std::chrono::seconds(*promql::parse_time(time + ":00Z") / 1000)))
            ? '+'
            : '-';
  }
  return marks;
}

TEST(TimeIntervals, follow_the_local_day_and_daylight_saving) {
  const std::string office =
      "{times: [{start_time: '09:00', end_time: '17:00'}], weekdays: ['Monday:friday'], location: Europe/Oslo}";
  EXPECT_EQ(covered(office, {"2026-03-27T07:59", "2026-03-27T08:00", "2026-03-27T15:59", "2026-03-27T16:00"}), "-++-");
  EXPECT_EQ(covered(office, {"2026-03-28T12:00", "2026-03-30T07:00", "2026-03-30T15:00"}), "-+-");
  EXPECT_EQ(covered("{weekdays: [sunday], location: '+08:00'}", {"2026-03-28T15:59", "2026-03-28T16:00"}), "-+");
}

TEST(TimeIntervals, count_days_from_either_end_of_the_month) {
  EXPECT_EQ(covered("{days_of_month: ['-2:-1']}", {"2028-02-27T00:00", "2028-02-28T00:00", "2027-02-27T00:00"}), "-++");
  EXPECT_EQ(covered("{days_of_month: ['30:31', 1]}", {"2027-02-28T00:00", "2027-03-01T00:00"}), "-+");
  EXPECT_EQ(covered("{months: ['may:7'], years: [2030]}", {"2030-04-30T23:59", "2030-07-31T23:59", "2031-06-01T00:00"}),
            "-+-");
}

TEST(TimeIntervals, refuse_what_could_never_match) {
  const std::pair<std::string, std::string> cases[] = {
      {"{times: [{start_time: '22:00', end_time: '06:00'}]}", "two ranges"},
      {"{times: [{start_time: '22:00', end_time: '24:01'}]}", "00:00 to 24:00"},
      {"{weekdays: ['saturday:sunday']}", "begins on sunday"},
      {"{weekdays: [mon]}", "monday:friday"},
      {"{days_of_month: [0]}", "1 to 31"},
      {"{months: [13]}", "may:august"},
      {"{location: Mars/Olympus}", "unknown time zone"}};
  for (const auto& [yaml, expected] : cases) EXPECT_TRUE(covered(yaml, {}).contains(expected)) << covered(yaml, {});
  const auto problem = [](const std::string& yaml) { return settings_from<AlertSettings>(yaml).error().message(); };
  EXPECT_TRUE(
      problem("route: {routes: [{mute_time_intervals: [night]}]}").contains("no time interval is named \"night\""));
  EXPECT_TRUE(problem("{time_intervals: [{name: a, time_intervals: [{}]}], route: {active_time_intervals: [a]}}")
                  .contains("top route"));
}

}  // namespace
}  // namespace skerry::platform::collector
