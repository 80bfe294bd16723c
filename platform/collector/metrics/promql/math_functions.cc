// SPDX-License-Identifier: Apache-2.0
#include <algorithm>
#include <array>
#include <chrono>
#include <cmath>
#include <numbers>

#include "platform/collector/metrics/promql/evaluate.h"
#include "platform/collector/metrics/promql/functions.h"

namespace skerry::platform::collector::promql {
namespace {

void call_time(QueryContext& context, const Node&, const Grid& grid, const Sink& sink) {
  Values times = context.allocate(grid.count, 0);
  for (std::size_t i = 0; i < times.at.size(); ++i) times.at[i] = static_cast<double>(grid.time(i)) / 1000;
  if (context.ok()) sink({}, times.at);
}

void call_pi(QueryContext& context, const Node&, const Grid& grid, const Sink& sink) {
  evaluate(context, Node{.number = std::numbers::pi}, grid, sink);
}

// Without an argument, the function applies to the time of each step.
void map_values(double (*function)(double), QueryContext& context, const Node& call, const Grid& grid,
                const Sink& sink) {
  const auto change = [function](std::span<double> values) {
    for (double& value : values) value = is_float(value) ? function(value) : kAbsent;
  };
  if (!call.children.empty()) return evaluate_changed(context, call.children.front(), grid, sink, change);
  call_time(context, call, grid, [&](const Labels&, std::span<double> times) {
    change(times);
    sink({}, times);
  });
}

template <double (*Map)(double)>
void mapped(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  map_values(Map, context, call, grid, sink);
}

// For the functions of a vector and up to two scalars. A scalar that the call leaves out is 1.
template <double (*Map)(double, double, double)>
void mapped_with_scalars(QueryContext& context, const Node& call, const Grid& grid, const Sink& sink) {
  const auto scalar = [&](std::size_t index) {
    return index < call.children.size() ? evaluate_scalar(context, call.children[index], grid)
                                        : context.allocate(grid.count, 1);
  };
  const Values first = scalar(1);
  const Values second = scalar(2);
  evaluate_changed(context, call.children.front(), grid, sink, [&](std::span<double> values) {
    for (std::size_t i = 0; i < values.size(); ++i) {
      values[i] = is_float(values[i]) ? Map(values[i], first.at[i], second.at[i]) : kAbsent;
    }
  });
}

double clamp_between(double value, double low, double high) {
  if (high < low) return kAbsent;
  return std::isnan(low) || std::isnan(high) ? kNaN : std::clamp(value, low, high);
}
double clamp_below(double value, double low, double) { return clamp_between(value, low, kInfinity); }
double clamp_above(double value, double high, double) { return clamp_between(value, -kInfinity, high); }

// Ties round up. Dividing by the inverse gives 0.3 for a unit of 0.1, where multiplying would not.
double round_to(double value, double unit, double) {
  const double inverse = 1 / unit;
  return std::floor(value * inverse + 0.5) / inverse;
}

double sign_of(double value) { return value > 0 ? 1 : (value < 0 ? -1 : value); }
double to_degrees(double value) { return value * 180 / std::numbers::pi; }
double to_radians(double value) { return value * std::numbers::pi / 180; }

enum class DatePart : std::uint8_t { kYear, kMonth, kDay, kWeekday, kDayOfYear, kDaysInMonth, kHour, kMinute };

template <DatePart Part>
double date_part(double unix_seconds) {
  namespace chrono = std::chrono;
  // std::chrono::year ends at 32767.
  constexpr double kMaxCalendarSeconds = 9e11;
  if (!(std::abs(unix_seconds) <= kMaxCalendarSeconds)) return kNaN;
  const chrono::sys_seconds time{chrono::seconds(static_cast<std::int64_t>(unix_seconds))};
  const chrono::sys_days day = chrono::floor<chrono::days>(time);
  const chrono::year_month_day date(day);
  switch (Part) {
    case DatePart::kYear:
      return static_cast<int>(date.year());
    case DatePart::kMonth:
      return static_cast<unsigned>(date.month());
    case DatePart::kDay:
      return static_cast<unsigned>(date.day());
    case DatePart::kWeekday:
      return chrono::weekday(day).c_encoding();
    case DatePart::kDayOfYear:
      return static_cast<double>((day - chrono::sys_days(date.year() / 1 / 1)).count() + 1);
    case DatePart::kDaysInMonth:
      return static_cast<unsigned>((date.year() / date.month() / chrono::last).day());
    case DatePart::kHour:
      return static_cast<double>(chrono::floor<chrono::hours>(time - day).count());
    case DatePart::kMinute:
      return static_cast<double>(chrono::floor<chrono::minutes>(time - day).count() % 60);
  }
  return kNaN;
}

constexpr auto kMathFunctions = std::to_array<Function>({
    {"abs", "v", mapped<std::fabs>},
    {"acos", "v", mapped<std::acos>},
    {"acosh", "v", mapped<std::acosh>},
    {"asin", "v", mapped<std::asin>},
    {"asinh", "v", mapped<std::asinh>},
    {"atan", "v", mapped<std::atan>},
    {"atanh", "v", mapped<std::atanh>},
    {"ceil", "v", mapped<std::ceil>},
    {"clamp", "vss", mapped_with_scalars<clamp_between>},
    {"clamp_max", "vs", mapped_with_scalars<clamp_above>},
    {"clamp_min", "vs", mapped_with_scalars<clamp_below>},
    {"cos", "v", mapped<std::cos>},
    {"cosh", "v", mapped<std::cosh>},
    {"day_of_month", "v?", mapped<date_part<DatePart::kDay>>},
    {"day_of_week", "v?", mapped<date_part<DatePart::kWeekday>>},
    {"day_of_year", "v?", mapped<date_part<DatePart::kDayOfYear>>},
    {"days_in_month", "v?", mapped<date_part<DatePart::kDaysInMonth>>},
    {"deg", "v", mapped<to_degrees>},
    {"exp", "v", mapped<std::exp>},
    {"floor", "v", mapped<std::floor>},
    {"hour", "v?", mapped<date_part<DatePart::kHour>>},
    {"ln", "v", mapped<std::log>},
    {"log10", "v", mapped<std::log10>},
    {"log2", "v", mapped<std::log2>},
    {"minute", "v?", mapped<date_part<DatePart::kMinute>>},
    {"month", "v?", mapped<date_part<DatePart::kMonth>>},
    {"pi", "", call_pi, ValueType::kScalar},
    {"rad", "v", mapped<to_radians>},
    {"round", "vs?", mapped_with_scalars<round_to>},
    {"sgn", "v", mapped<sign_of>},
    {"sin", "v", mapped<std::sin>},
    {"sinh", "v", mapped<std::sinh>},
    {"sqrt", "v", mapped<std::sqrt>},
    {"tan", "v", mapped<std::tan>},
    {"tanh", "v", mapped<std::tanh>},
    {"time", "", call_time, ValueType::kScalar},
    {"year", "v?", mapped<date_part<DatePart::kYear>>},
});

}  // namespace

std::span<const Function> math_functions() { return kMathFunctions; }

}  // namespace skerry::platform::collector::promql
