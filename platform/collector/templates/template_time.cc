// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/templates/template_time.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <map>
#include <mutex>
#include <utility>

#include "skerry/base/internal/text.h"
#include "skerry/schedule/internal/timetable.h"

namespace skerry::platform::collector {
namespace {

constexpr std::size_t kMaxCachedZones = 64;
constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;
/// Keeps a time that a loop adds to within the years that the calendar knows.
constexpr std::int64_t kMaxTemplateSeconds = 250'000'000'000;

std::string offset_text(std::int64_t offset, std::string_view token) {
  if (offset == 0 && token.starts_with('Z')) return "Z";
  const std::int64_t minutes = std::abs(offset) / 60;
  const std::string hours = fmt::format("{}{:02}", offset < 0 ? '-' : '+', minutes / 60);
  return token.size() == 3 ? hours : fmt::format("{}{}{:02}", hours, token.contains(':') ? ":" : "", minutes % 60);
}

std::string layout_token_text(const TemplateTime& time, std::string_view token) {
  constexpr std::array<std::string_view, 12> kMonths{"January",   "February", "March",    "April",
                                                     "May",       "June",     "July",     "August",
                                                     "September", "October",  "November", "December"};
  constexpr std::array<std::string_view, 7> kDays{"Sunday",   "Monday", "Tuesday", "Wednesday",
                                                  "Thursday", "Friday", "Saturday"};
  const std::chrono::sys_seconds local{std::chrono::seconds(time.seconds + time.offset)};
  const auto day = std::chrono::floor<std::chrono::days>(local);
  const std::chrono::year_month_day date(day);
  const std::int64_t second = (local - day).count();
  const std::size_t letters = token.size() == 3 ? 3 : std::string_view::npos;
  if (token.starts_with("Jan")) return std::string(kMonths[static_cast<unsigned>(date.month()) - 1].substr(0, letters));
  if (token.starts_with("Mon")) return std::string(kDays[std::chrono::weekday(day).c_encoding()].substr(0, letters));
  if (token == "MST") return time.offset == 0 ? "UTC" : offset_text(time.offset, "-0700");
  if (token.contains('7')) return offset_text(time.offset, token);
  if (token == "PM") return second < 43'200 ? "AM" : "PM";
  if (token == "pm") return second < 43'200 ? "am" : "pm";
  if (token == "2006") return fmt::format("{:04}", static_cast<int>(date.year()));
  if (token == "15") return fmt::format("{:02}", second / 3600);
  const std::array<std::int64_t, 6> numbers{static_cast<unsigned>(date.month()),
                                            static_cast<unsigned>(date.day()),
                                            (second / 3600 + 11) % 12 + 1,
                                            second / 60 % 60,
                                            second % 60,
                                            static_cast<int>(date.year()) % 100};
  const std::int64_t number = numbers[static_cast<std::size_t>(token.back() - '1')];
  return token.starts_with('_') ? fmt::format("{:2}", number) : fmt::format("{:0{}}", number, token.size());
}

/// The length of ".000" or ".999" at the start of the layout, or 0.
std::size_t fraction_length(std::string_view layout) {
  if (layout.size() < 2 || (layout[0] != '.' && layout[0] != ',') || (layout[1] != '0' && layout[1] != '9')) return 0;
  const std::size_t end = std::min(layout.find_first_not_of(layout[1], 1), layout.size());
  return end < layout.size() && layout[end] >= '0' && layout[end] <= '9' ? 0 : end;
}

Result<TemplateValue> time_plus(TemplateTime time, const TemplateValue& amount) {
  double nanoseconds = NAN;
  if (const auto* integer = amount.as<std::int64_t>()) nanoseconds = static_cast<double>(*integer);
  if (const auto* real = amount.as<double>()) nanoseconds = *real;
  if (const auto* duration = amount.as<std::chrono::nanoseconds>())
    nanoseconds = static_cast<double>(duration->count());
  if (!(std::abs(nanoseconds) <= kMaxGoSeconds * 1e9) || std::abs(time.seconds) > kMaxTemplateSeconds) {
    return fail(Error::invalid_argument("expected a duration, or a number of nanoseconds"));
  }
  const TemplateTime more = template_time(std::chrono::nanoseconds(std::llround(nanoseconds) + time.nanoseconds));
  return TemplateValue{TemplateTime{time.seconds + more.seconds, more.nanoseconds, time.offset}};
}

std::chrono::nanoseconds time_between(const TemplateTime& from, const TemplateTime& to) {
  constexpr auto kMax = static_cast<std::int64_t>(kMaxGoSeconds);
  return std::chrono::seconds(std::clamp(to.seconds - from.seconds, -kMax, kMax)) +
         std::chrono::nanoseconds(to.nanoseconds - from.nanoseconds);
}

}  // namespace

TemplateTime template_time(std::chrono::nanoseconds since_1970) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(since_1970);
  return {seconds.count(), (since_1970 - seconds).count()};
}

std::string go_time_text(const TemplateTime& time, std::string_view layout) {
  // A token comes before those that it begins with.
  constexpr std::string_view kTokens[] = {
      "January", "Jan", "Monday", "Mon", "MST", "2006", "15", "01",     "02",    "03",  "04",     "05",    "06", "_2",
      "1",       "2",   "3",      "4",   "5",   "PM",   "pm", "-07:00", "-0700", "-07", "Z07:00", "Z0700", "Z07"};
  std::string text;
  while (!layout.empty()) {
    const auto* token = std::ranges::find_if(kTokens, [&](std::string_view one) { return layout.starts_with(one); });
    std::size_t length = fraction_length(layout);
    if (length > 0) {
      const std::string fraction = fmt::format("{}{:09}", layout[0], time.nanoseconds).substr(0, length);
      text += layout[1] == '0' ? fraction : trim_end(trim_end(fraction, "0"), ".,");
    } else if (token != std::end(kTokens) && !layout.starts_with("_2006")) {
      length = token->size();
      text += layout_token_text(time, *token);
    } else {
      length = 1;
      text += layout[0];
    }
    layout.remove_prefix(length);
  }
  return text;
}

std::string go_duration_text(std::chrono::nanoseconds duration) {
  const std::int64_t nanoseconds = std::abs(duration.count());
  const auto decimal = [](std::int64_t count, std::int64_t unit, int digits) {
    return std::string(trim_end(trim_end(fmt::format("{}.{:0{}}", count / unit, count % unit, digits), "0"), "."));
  };
  if (nanoseconds == 0) return "0s";
  std::string text = duration.count() < 0 ? "-" : "";
  if (nanoseconds < 1000) return text + fmt::format("{}ns", nanoseconds);
  if (nanoseconds < 1'000'000) return text + decimal(nanoseconds, 1000, 3) + "µs";
  if (nanoseconds < kNanosecondsPerSecond) return text + decimal(nanoseconds, 1'000'000, 6) + "ms";
  const std::int64_t minutes = nanoseconds / (60 * kNanosecondsPerSecond);
  if (minutes >= 60) text += fmt::format("{}h", minutes / 60);
  if (minutes > 0) text += fmt::format("{}m", minutes % 60);
  return text + decimal(nanoseconds % (60 * kNanosecondsPerSecond), kNanosecondsPerSecond, 9) + "s";
}

Result<TemplateValue> time_in_zone(TemplateTime time, const std::string& zone) {
  static std::mutex mutex;
  static std::map<std::string, schedule::internal::ZoneOffsets> zones;
  const std::scoped_lock lock(mutex);
  if (!zones.contains(zone)) {
    Result<schedule::internal::ZoneOffsets> offsets = schedule::internal::load_zone_offsets(zone);
    if (!offsets) return fail(std::move(offsets));
    if (zones.size() == kMaxCachedZones) zones.clear();
    zones[zone] = *std::move(offsets);
  }
  time.offset = zones[zone](time.seconds);
  return TemplateValue{time};
}

std::optional<Result<TemplateValue>> call_time_method(const TemplateValue& value, std::string_view name,
                                                      std::span<const TemplateValue> arguments) {
  if (const auto* duration = value.as<std::chrono::nanoseconds>(); duration != nullptr && arguments.empty()) {
    const double seconds = std::chrono::duration<double>(*duration).count();
    if (name == "Seconds") return TemplateValue{seconds};
    if (name == "Minutes") return TemplateValue{seconds / 60};
    if (name == "Hours") return TemplateValue{seconds / 3600};
  }
  const auto* time = value.as<TemplateTime>();
  if (time == nullptr || arguments.size() > 1) return std::nullopt;
  if (arguments.empty()) {
    if (name == "Unix") return TemplateValue{time->seconds};
    if (name == "UnixMilli") return TemplateValue{time->seconds * 1000 + time->nanoseconds / 1'000'000};
    if (name == "IsZero") return TemplateValue{time->seconds == kGoZeroTime.seconds};
    if (name == "UTC" || name == "Local") return time_in_zone(*time, std::string(name));
    return std::nullopt;
  }
  if (name == "Add") return time_plus(*time, arguments[0]);
  if (const auto* layout = arguments[0].as<std::string>(); layout != nullptr && name == "Format") {
    return TemplateValue{go_time_text(*time, *layout)};
  }
  const auto* other = arguments[0].as<TemplateTime>();
  if (other != nullptr && name == "Sub") return TemplateValue{time_between(*other, *time)};
  return std::nullopt;
}

}  // namespace skerry::platform::collector
