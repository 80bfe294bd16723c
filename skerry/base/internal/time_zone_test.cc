// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/time_zone.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <fstream>
#include <sstream>

namespace skerry::internal {
namespace {

// Both sides of every change from 1971 to 2100, and a time in every season.
// NOLINTBEGIN(concurrency-mt-unsafe): these tests have one thread.
void expect_as_in_glibc(const TimeZone& zone, const std::string& variable) {
  ::setenv("TZ", variable.c_str(), 1);
  ::tzset();
  for (std::int64_t at = 40'000'000; at < 4'100'000'000; at = std::min(zone.period_at(at).end, at + 8'000'000)) {
    for (const std::time_t time : {at - 1, at}) {
      std::tm local{};
      ASSERT_EQ(zone.period_at(time).offset, ::localtime_r(&time, &local)->tm_gmtoff) << variable << " at " << time;
    }
  }
  ::unsetenv("TZ");
}
// NOLINTEND(concurrency-mt-unsafe)

// A file with one offset, no changes, and the rule.
Result<TimeZone> zone_of_rule(const std::string& rule) {
  std::string block = "TZif2" + std::string(45, '\0');
  block[39] = 1;
  return TimeZone::parse(block + block + "\n" + rule + "\n");
}

TEST(TimeZone, every_zone_of_the_system_agrees_with_glibc) {
  std::ifstream table(TimeZone::system_database() / "zone.tab");
  int zones = 0;
  for (std::string line, name; std::getline(table, line);) {
    if (line.starts_with('#')) continue;
    std::istringstream(line) >> name >> name >> name;
    const Result<TimeZone> zone = TimeZone::load(name);
    ASSERT_TRUE(zone) << zone.error().to_string();
    expect_as_in_glibc(*zone, name);
    ++zones;
  }
  EXPECT_GT(zones, 300);
}

TEST(TimeZone, rules_that_count_days_agree_with_glibc) {
  for (const char* rule : {"AAA3BBB,J59/0,J60/24", "<+0330>-3:30<+05>-5,300/-1:30,59"}) {
    expect_as_in_glibc(zone_of_rule(rule).value(), rule);
  }
}

TEST(TimeZone, permanent_daylight_saving_time_never_changes) {
  const TimeZone zone = zone_of_rule("AAA5BBB,0/0,J365/25").value();
  EXPECT_EQ(zone.period_at(1'000'000'000).offset, -4 * 3600);
  EXPECT_GT(zone.period_at(1'000'000'000).end, 9'000'000'000);
}

TEST(TimeZone, only_names_need_a_database) {
  const std::filesystem::path empty = ::testing::TempDir() + fmt::format("skerry-no-zones-{}", ::getpid());
  std::filesystem::create_directory(empty);
  for (const std::filesystem::path& database : {empty, empty / "missing"}) {
    EXPECT_EQ(TimeZone::load("UTC", database).value().period_at(0).offset, 0);
    EXPECT_EQ(TimeZone::load("-03:30", database).value().period_at(0).offset, -12'600);
    EXPECT_TRUE(TimeZone::load("Asia/Shanghai", database).error().message().contains("install the package tzdata"));
  }
  std::filesystem::remove(empty);
}

TEST(TimeZone, refuses_unknown_names) {
  for (const char* name : {"", "Asia", "Asia/Atlantis", "UTC+8", "+8", "+25:00", "localtime", "Asia/../UTC"}) {
    const Result<TimeZone> zone = TimeZone::load(name);
    EXPECT_TRUE(!zone && zone.error().message().starts_with("unknown time zone")) << name;
  }
}

TEST(TimeZone, refuses_damaged_files) {
  std::ostringstream file;
  file << std::ifstream(TimeZone::system_database() / "Europe/Berlin").rdbuf();
  ASSERT_TRUE(TimeZone::parse(file.view()));
  for (std::size_t size = 0; size < file.view().size(); ++size) {
    ASSERT_FALSE(TimeZone::parse(file.view().substr(0, size))) << size;
  }
  for (const char* rule : {"AAA1BBB,M13.1.0,M1.1.0", "AAA1BBB,J1", "AAA,J1,J9"}) EXPECT_FALSE(zone_of_rule(rule));
}

}  // namespace
}  // namespace skerry::internal
