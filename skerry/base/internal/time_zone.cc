// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/time_zone.h"

#include <algorithm>
#include <cstdlib>
#include <stdexcept>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/read_file.h"

// libstdc++ asks this function where the database is. Without it, some builds use a copy from the day they were built,
// and none looks at TZDIR. A program may define its own.
namespace __gnu_cxx {  // NOLINT(bugprone-reserved-identifier)
[[gnu::weak, gnu::visibility("default")]] const char* zoneinfo_dir_override() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the library never changes the environment.
  const char* directory = std::getenv("TZDIR");
  return directory != nullptr && *directory != '\0' ? directory : "/usr/share/zoneinfo";
}
}  // namespace __gnu_cxx

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxZoneDatabaseBytes = std::size_t{16} << 20;
// Where the system clock ends.
constexpr std::chrono::sys_days kEndOfZones = std::chrono::year(2263) / 1 / 1;

// [+-]hh:mm
std::optional<std::int64_t> parse_zone_offset(std::string_view text) {
  if (text.size() != 6 || text[3] != ':') return std::nullopt;
  const auto hours = parse_number<unsigned>(text.substr(1, 2));
  const auto minutes = parse_number<unsigned>(text.substr(4));
  if (!hours || !minutes || *hours > 23 || *minutes > 59) return std::nullopt;
  return std::int64_t{text[0] == '-' ? -60 : 60} * ((*hours * 60) + *minutes);
}

// Where libstdc++ cannot read the file, it silently uses its own copy, so the version shows what it has read.
Result<const std::chrono::tzdb*> system_zones(const std::string& file) {
  const Result<std::string> text = read_file(file, kMaxZoneDatabaseBytes);
  if (!text) return fail(text.error());
  try {
    const std::chrono::tzdb& zones = std::chrono::reload_tzdb();
    if (text->starts_with(fmt::format("# version {}\n", zones.version))) return &zones;
    return fail(Error::failed_precondition("{} is not a time zone database", file));
  } catch (const std::exception& error) {
    return fail(Error::failed_precondition("{}: {}", file, error.what()));
  }
}

}  // namespace

Result<TimeZone> TimeZone::load(std::string_view name) {
  if (name == "UTC") return TimeZone(0);
  const std::string database = __gnu_cxx::zoneinfo_dir_override();
  const Error unknown = Error::invalid_argument(
      R"(unknown time zone "{}"; expected UTC, an offset such as +08:00, or a name in {} such as Europe/Oslo)", name,
      database);
  if (name.starts_with('+') || name.starts_with('-')) {
    const std::optional<std::int64_t> offset = parse_zone_offset(name);
    if (!offset) return fail(Error(unknown));
    return TimeZone(*offset);
  }
  const Result<const std::chrono::tzdb*> zones = system_zones(database + "/tzdata.zi");
  if (!zones) {
    return fail(Error::failed_precondition(
        R"(the time zone "{}" needs a time zone database ({}); install the package tzdata, set TZDIR to a copy of it, )"
        "or use an offset such as +08:00",
        name, zones.error().message()));
  }
  try {
    return TimeZone(*(*zones)->locate_zone(name));
  } catch (const std::runtime_error&) {
    return fail(Error(unknown));
  }
}

// <chrono> also begins a period where only the abbreviation changes, and takes a lock for each lookup.
TimeZone::TimeZone(const std::chrono::time_zone& zone) {
  std::chrono::sys_info info = zone.get_info(std::chrono::sys_days(std::chrono::year(1) / 1 / 1));
  periods_ = TimeZone(info.offset.count()).periods_;
  while (info.end < kEndOfZones) {
    const std::int64_t change = info.end.time_since_epoch().count();
    const std::int64_t previous = info.offset.count();
    info = zone.get_info(info.end);
    if (info.offset.count() == previous) continue;
    periods_.back().end = change;
    periods_.push_back({.begin = change, .offset = info.offset.count(), .previous_offset = previous});
  }
}

const TimeZone::Period& TimeZone::period_at(std::int64_t time) const {
  return *std::prev(std::ranges::upper_bound(periods_, time, {}, &Period::begin));
}

}  // namespace skerry::internal
