// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/backend/typed_value.h"

#include <sys/random.h>

#include <algorithm>
#include <cmath>
#include <cstring>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/text_format.h"

namespace skerry::sql::internal {
namespace {

constexpr std::size_t kMarkBytes = 15;
constexpr std::int64_t kMicrosPerSecond = 1'000'000, kSecondsPerMonth = std::chrono::months::period::num;

bool counts_months(ArgumentType type) { return type.denominator == 1 && type.numerator % kSecondsPerMonth == 0; }

const std::string& type_mark() {
  static const std::string kMark = random_mark();
  return kMark;
}

// Reads "[N day[s]][ ][[+-]H:MM:SS[.ffffff]]". Months have no fixed length, so only a count of months takes them.
std::optional<__int128_t> interval_microseconds(std::string_view text, ArgumentType type) {
  __int128_t total = 0;
  while (text.contains(' ')) {
    const auto count = parse_number<std::int32_t>(take_until(text, ' '));
    const std::string_view unit = trim(take_until(text, ' '), "s");
    if (!count || (unit != "day" && (!counts_months(type) || (unit != "mon" && unit != "year")))) return std::nullopt;
    total +=
        __int128_t{*count} * kMicrosPerSecond * (unit == "day" ? 86'400 : kSecondsPerMonth) * (unit == "year" ? 12 : 1);
    if (text.empty()) return total;
  }
  const int sign = text.starts_with('-') ? -1 : 1;
  if (sign < 0 || text.starts_with('+')) text.remove_prefix(1);
  __int128_t seconds = 0;
  for (const char end : {':', ':', '.'}) {
    const auto part = parse_number<std::uint32_t>(take_until(text, end));
    if (!part) return std::nullopt;
    seconds = seconds * 60 + *part;
  }
  const auto fraction = parse_number<std::uint32_t>(fmt::format("{:0<6}", text));
  if (!fraction || text.size() > 6) return std::nullopt;
  return total + sign * (seconds * kMicrosPerSecond + *fraction);
}

}  // namespace

std::string random_mark() {
  std::string bytes(kMarkBytes, '\0');
  SKERRY_CHECK(::getrandom(bytes.data(), bytes.size(), 0) == std::ssize(bytes), "getrandom() failed");
  return bytes;
}

Value with_type(Value value, ArgumentType type) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) value = std::to_string(*number);
  if (auto* text = std::get_if<std::string>(&value))
    text->append(reinterpret_cast<const char*>(&type), sizeof type) += type_mark();
  return value;
}

std::string_view without_type(std::string_view text) {
  if (text.ends_with(type_mark())) text.remove_suffix(sizeof(ArgumentType) + kMarkBytes);
  return text;
}

ArgumentType type_of(const Value& argument) {
  ArgumentType type;
  if (const auto* text = std::get_if<std::string>(&argument); text != nullptr && text->ends_with(type_mark()))
    std::memcpy(&type, text->data() + without_type(*text).size(), sizeof type);
  return type;
}

Value plain_value(const Value& argument) {
  const Kind kind = type_of(argument).kind;
  if (kind == Kind::kPlain) return argument;
  return parse_text(without_type(std::get<std::string>(argument)),
                    kind == Kind::kBool || kind == Kind::kDuration ? TextKind::kInteger : TextKind::kText);
}

bool is_midnight(const Value& argument) {
  return type_of(argument).kind == Kind::kTimestamp &&
         without_type(std::get<std::string>(argument)).ends_with(" 00:00:00.000000Z");
}

std::vector<Value> without_types(std::vector<Value> arguments) {
  for (Value& argument : arguments) {
    if (type_of(argument).kind != Kind::kPlain && !is_list(argument)) argument = plain_value(argument);
  }
  return arguments;
}

std::string argument_problem(std::size_t index, std::string_view problem, std::string_view statement) {
  return fmt::format("argument {} {}: {:.1000}", index + 1, problem, statement);
}

std::string count_in_unit(const Value& duration, std::int64_t unit) {
  const std::int64_t microseconds = microseconds_of(std::get<std::int64_t>(plain_value(duration)), type_of(duration));
  if (microseconds % unit == 0) return std::to_string(microseconds / unit);
  return fmt::format("{:.{}f}", static_cast<long double>(microseconds) / static_cast<long double>(unit),
                     unit > kMicrosPerSecond ? 14 : 6);
}

std::int64_t microseconds_of(std::int64_t count, ArgumentType type) {
  constexpr __int128_t kMaxProduct = __int128_t{1} << 100U;
  const __int128_t product = std::clamp(__int128_t{count} * type.numerator, -kMaxProduct, kMaxProduct);
  return static_cast<std::int64_t>(
      std::clamp<__int128_t>(product * kMicrosPerSecond / type.denominator, -INT64_MAX, INT64_MAX));
}

std::string duration_text(std::int64_t count, ArgumentType type) {
  if (counts_months(type)) return fmt::format("{} months", __int128_t{count} * (type.numerator / kSecondsPerMonth));
  const std::int64_t microseconds = microseconds_of(count, type);
  const std::int64_t seconds = std::abs(microseconds / kMicrosPerSecond);
  return fmt::format("{}{:02}:{:02}:{:02}.{:06}", microseconds < 0 ? "-" : "", seconds / 3600, seconds / 60 % 60,
                     seconds % 60, std::abs(microseconds % kMicrosPerSecond));
}

Value count_of(const Value& value, ArgumentType type) {
  const auto* real = std::get_if<double>(&value);
  if (real != nullptr && std::trunc(*real) == *real && std::abs(*real) < 0x1p63)
    return static_cast<std::int64_t>(*real);
  const auto* text = std::get_if<std::string>(&value);
  if (const auto whole = text != nullptr ? parse_number<std::int64_t>(*text) : std::nullopt) return *whole;
  const auto microseconds = text != nullptr ? interval_microseconds(*text, type) : std::nullopt;
  if (!microseconds || *microseconds > INT64_MAX || *microseconds < INT64_MIN) return value;
  const __int128_t count = *microseconds * type.denominator / type.numerator / kMicrosPerSecond;
  if (count > INT64_MAX || count < INT64_MIN) return value;
  return static_cast<std::int64_t>(count);
}

}  // namespace skerry::sql::internal
