// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/time_zone.h"

#include <algorithm>
#include <bit>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <fstream>

#include "skerry/base/byte_order.h"
#include "skerry/base/internal/scanning.h"
#include "skerry/base/internal/text.h"

namespace skerry::internal {
namespace {

constexpr std::size_t kMaxZoneBytes = 64 * 1024;
// Where the system clock ends.
constexpr std::chrono::year kLastZoneYear{2262};

template <class T>
T take_big_endian(std::string_view& bytes) {
  return static_cast<T>(std::byteswap(take_integer<std::make_unsigned_t<T>>(bytes)));
}

struct ZoneBlock {
  std::string_view times, type_indexes, types;
  bool has_leap_seconds = false;
};
constexpr std::size_t kZoneTypeBytes = 6;

std::optional<ZoneBlock> take_block(std::string_view& bytes, std::size_t time_bytes) {
  if (bytes.size() < 44 || !bytes.starts_with("TZif")) return std::nullopt;
  bytes.remove_prefix(20);
  std::size_t counts[6];
  for (std::size_t& count : counts) count = take_big_endian<std::uint32_t>(bytes);
  const auto [universal, standard, leaps, times, types, characters] = counts;
  const std::size_t types_at = times * (time_bytes + 1);
  const std::size_t size =
      types_at + types * kZoneTypeBytes + characters + leaps * (time_bytes + 4) + standard + universal;
  if (size > bytes.size()) return std::nullopt;
  const ZoneBlock block{bytes.substr(0, times * time_bytes), bytes.substr(times * time_bytes, times),
                        bytes.substr(types_at, types * kZoneTypeBytes), leaps > 0};
  bytes.remove_prefix(size);
  return block;
}

// [+-]h[:m[:s]]
std::optional<std::int64_t> take_clock_time(std::string_view& text, unsigned max_hours) {
  const bool negative = take_character(text, '-');
  if (!negative) take_character(text, '+');
  std::int64_t seconds = 0;
  for (const std::int64_t unit : {3600, 60, 1}) {
    if (unit != kHourSeconds && !take_character(text, ':')) break;
    const auto number = take_number(text, 0, unit == kHourSeconds ? max_hours : 59);
    if (!number) return std::nullopt;
    seconds += *number * unit;
  }
  return negative ? -seconds : seconds;
}

void skip_abbreviation(std::string_view& text) {
  if (text.starts_with('<')) {
    take_until(text, '>');
  } else {
    text.remove_prefix(std::min(text.size(), text.find_first_of("+-,0123456789")));
  }
}

// Mmonth.week.weekday; Jday, which does not count 29 February; or a day from 0, which does.
std::optional<std::chrono::sys_days> take_rule_day(std::string_view& text, std::chrono::year year) {
  using namespace std::chrono;
  if (take_character(text, 'M')) {
    const auto in = take_number(text, 1, 12);
    const auto week = take_character(text, '.') ? take_number(text, 1, 5) : std::nullopt;
    const auto on = take_character(text, '.') ? take_number(text, 0, 6) : std::nullopt;
    if (!in || !week || !on) return std::nullopt;
    if (*week == 5) return sys_days(year / month(*in) / weekday(*on)[last]);
    return sys_days(year / month(*in) / weekday(*on)[*week]);
  }
  const bool julian = take_character(text, 'J');
  const auto number = take_number(text, julian ? 1 : 0, 365);
  if (!number) return std::nullopt;
  return sys_days(year / January / 1) + days(julian && (!year.is_leap() || *number < 60) ? *number - 1 : *number);
}

// ",DAY[/TIME]", as a local time in that year.
std::optional<std::int64_t> take_rule_time(std::string_view& text, std::chrono::year year) {
  const auto day = take_character(text, ',') ? take_rule_day(text, year) : std::nullopt;
  const auto time = take_character(text, '/') ? take_clock_time(text, 167) : 2 * kHourSeconds;
  if (!day || !time) return std::nullopt;
  return day->time_since_epoch().count() * kDaySeconds + *time;
}

}  // namespace

std::filesystem::path TimeZone::system_database() {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the library never changes the environment.
  const char* directory = std::getenv("TZDIR");
  return directory != nullptr && *directory != '\0' ? directory : "/usr/share/zoneinfo";
}

Result<TimeZone> TimeZone::load(std::string_view name, const std::filesystem::path& database) {
  if (name == "UTC") return TimeZone(0);
  const Error unknown = Error::invalid_argument(
      R"(unknown time zone "{}"; expected UTC, an offset such as +08:00, or a name in {} such as Europe/Oslo)", name,
      database.string());
  if (name.starts_with('+') || name.starts_with('-')) {
    const auto offset = name.size() == 6 && name[3] == ':' ? take_clock_time(name, 23) : std::nullopt;
    if (!offset || !name.empty()) return fail(Error(unknown));
    return TimeZone(*offset);
  }
  // The local time may differ between instances.
  if (name.starts_with('/') || name.contains('.') || name == "localtime") return fail(Error(unknown));
  std::error_code failed;
  if (std::filesystem::is_empty(database, failed) || failed) {
    return fail(Error::failed_precondition(
        R"(the time zone "{}" needs a time zone database, and there is none in {}; install the package tzdata, set )"
        "TZDIR to a copy of it, or use an offset such as +08:00",
        name, database.string()));
  }
  const std::filesystem::path path = database / name;
  if (!std::filesystem::is_regular_file(path, failed)) return fail(Error(unknown));
  std::ifstream file(path, std::ios::binary);
  if (!file) return fail(system_error(errno, path.string()));
  std::string bytes(kMaxZoneBytes, '\0');
  bytes.resize(static_cast<std::size_t>(file.read(bytes.data(), kMaxZoneBytes).gcount()));
  Result<TimeZone> zone = parse(bytes);
  if (!zone) return fail(std::move(zone).error().annotate(path.string()));
  return zone;
}

Result<TimeZone> TimeZone::parse(std::string_view tzif) {
  const auto damaged = [] { return fail(Error::invalid_argument("not a whole TZif file of version 2 or later")); };
  // The first block has the same data with 32-bit times.
  auto block = take_block(tzif, 4) ? take_block(tzif, 8) : std::nullopt;
  if (!block || block->types.empty() || !take_character(tzif, '\n') || !tzif.contains('\n')) return damaged();
  if (block->has_leap_seconds) return fail(Error::invalid_argument("counts leap seconds; use a zone outside right/"));
  std::vector<std::int64_t> offsets;
  for (; !block->types.empty(); block->types.remove_prefix(kZoneTypeBytes - sizeof(std::int32_t))) {
    offsets.push_back(take_big_endian<std::int32_t>(block->types));
    if (std::abs(offsets.back()) > 26 * kHourSeconds) return damaged();
  }
  TimeZone zone(offsets.front());
  std::int64_t latest = std::numeric_limits<std::int64_t>::min() / 2;
  for (const char byte : block->type_indexes) {
    const auto time = take_big_endian<std::int64_t>(block->times);
    const auto type = static_cast<unsigned char>(byte);
    if (time <= latest || type >= offsets.size()) return damaged();
    zone.add_change(time, offsets[type]);
    latest = time;
  }
  if (!zone.add_rule(take_until(tzif, '\n'), latest)) return damaged();
  return zone;
}

void TimeZone::add_change(std::int64_t time, std::int64_t offset) {
  // Permanent daylight saving time is written as one that begins again the moment it ends.
  while (periods_.back().begin >= time) periods_.pop_back();
  const std::int64_t previous = periods_.back().offset;
  periods_.back().end = offset == previous ? Period().end : time;
  if (offset != previous) periods_.push_back({.begin = time, .offset = offset, .previous_offset = previous});
}

bool TimeZone::add_rule(std::string_view rule, std::int64_t after) {
  if (!rule.contains(',')) return true;  // the last offset stays
  // The offsets of a rule count westwards.
  skip_abbreviation(rule);
  const auto standard = take_clock_time(rule, 24);
  if (!standard) return false;
  skip_abbreviation(rule);
  const auto saving = rule.starts_with(',') ? *standard - kHourSeconds : take_clock_time(rule, 24);
  if (!saving) return false;
  for (std::chrono::year year{1970}; year <= kLastZoneYear; ++year) {
    std::string_view rest = rule;
    const auto begin = take_rule_time(rest, year);
    const auto end = take_rule_time(rest, year);
    if (!begin || !end || !rest.empty()) return false;
    std::pair<std::int64_t, std::int64_t> changes[] = {{*begin + *standard, -*saving}, {*end + *saving, -*standard}};
    if (changes[1] < changes[0]) std::swap(changes[0], changes[1]);
    for (const auto& [time, offset] : changes) {
      if (time > after) add_change(time, offset);
    }
  }
  return true;
}

const TimeZone::Period& TimeZone::period_at(std::int64_t time) const {
  return *std::prev(std::ranges::upper_bound(periods_, time, {}, &Period::begin));
}

}  // namespace skerry::internal
