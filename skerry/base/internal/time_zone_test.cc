// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/time_zone.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>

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

// TZDIR names a folder with this tzdata.zi, for as long as the object lives.
class OwnZones {
 public:
  explicit OwnZones(std::optional<std::string> database) {
    if (const char* before = std::getenv("TZDIR")) before_ = before;
    std::filesystem::create_directory(folder_);
    if (database) std::ofstream(folder_ / "tzdata.zi") << *database;
    ::setenv("TZDIR", folder_.c_str(), 1);
  }
  ~OwnZones() {
    ::setenv("TZDIR", before_.c_str(), 1);
    std::filesystem::remove_all(folder_);
  }

 private:
  const std::filesystem::path folder_ = ::testing::TempDir() + fmt::format("skerry-zones-{}", ::getpid());
  std::string before_;
};
// NOLINTEND(concurrency-mt-unsafe)

TEST(TimeZone, every_zone_of_the_system_agrees_with_glibc) {
  ASSERT_TRUE(TimeZone::load("Europe/Oslo"));
  int zones = 0;
  for (const std::chrono::time_zone& listed : std::chrono::get_tzdb().zones) {
    const std::string name(listed.name());
    const Result<TimeZone> zone = TimeZone::load(name);
    ASSERT_TRUE(zone) << zone.error().to_string();
    expect_as_in_glibc(*zone, name);
    ++zones;
  }
  EXPECT_GT(zones, 300);
}

TEST(TimeZone, follows_the_files_as_they_are_updated) {
  for (const int hours : {3, 4}) {
    const OwnZones zones(
        fmt::format("# version own{0}\nZ Asia/Shanghai {0} - X\nL Asia/Shanghai Asia/Atlantis\n", hours));
    EXPECT_EQ(TimeZone::load("Asia/Shanghai").value().period_at(0).offset, hours * 3600);
    EXPECT_EQ(TimeZone::load("Asia/Atlantis").value().period_at(0).offset, hours * 3600);
    EXPECT_FALSE(TimeZone::load("Europe/Oslo"));
  }
  EXPECT_EQ(TimeZone::load("Asia/Shanghai").value().period_at(0).offset, 8 * 3600);
}

TEST(TimeZone, a_new_abbreviation_begins_no_period) {
  const OwnZones zones("# version renamed\nZ Asia/Atlantis 1 - A 2000\n1 - B\n");
  EXPECT_EQ(TimeZone::load("Asia/Atlantis").value().period_at(0).end, TimeZone::Period().end);
}

TEST(TimeZone, only_names_need_a_database_that_is_there_and_whole) {
  for (const auto& database : std::vector<std::optional<std::string>>{std::nullopt, "", "<html>",
                                                                      "# version damaged\nZ Asia/Shanghai eight\n"}) {
    const OwnZones zones(database);
    EXPECT_EQ(TimeZone::load("UTC").value().period_at(0).offset, 0);
    EXPECT_EQ(TimeZone::load("-03:30").value().period_at(0).offset, -12'600);
    const Result<TimeZone> zone = TimeZone::load("Asia/Shanghai");
    EXPECT_TRUE(!zone && zone.error().message().contains("install the package tzdata")) << database.value_or("none");
  }
}

TEST(TimeZone, refuses_unknown_names) {
  for (const char* name : {"", "Asia", "Asia/Atlantis", "UTC+8", "+8", "+25:00", "localtime", "Asia/../UTC"}) {
    const Result<TimeZone> zone = TimeZone::load(name);
    EXPECT_TRUE(!zone && zone.error().message().starts_with("unknown time zone")) << name;
  }
}

}  // namespace
}  // namespace skerry::internal
