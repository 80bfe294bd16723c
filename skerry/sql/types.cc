// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/types.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>
#include <limits>
#include <utility>

#include "skerry/base/internal/number.h"
#include "skerry/sql/backend/lists.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/unreadable.h"

namespace skerry::sql {
namespace {

// The calendar repeats itself after 400 years. That takes std::chrono::year, which has 16 bits, through all Timestamps.
constexpr int kYearsPerEra = 400;
constexpr std::chrono::days kEra{146'097};
constexpr unsigned kMaxYear = 290'000;

// Reads "2026-01-31[ 12:30:00[.123456][Z|+01[:30[:15]]]][ BC]". A T may replace the space.
// SQL's timestamps are not those of RFC 3339: the time and the zone are optional, and a year may have six digits.
class TimestampParser {
 public:
  explicit TimestampParser(std::string_view text) : rest_(text) {}

  std::optional<Timestamp> parse() {
    const bool is_bc = rest_.ends_with(" BC");
    if (is_bc) rest_.remove_suffix(3);
    const int sign = is_bc || skip('-') ? -1 : 1;
    // The year 0 is 1 BC.
    const int full_year =
        sign * static_cast<int>(number(std::clamp<std::size_t>(rest_.find('-'), 4, 6), kMaxYear)) + (is_bc ? 1 : 0);
    const std::chrono::year year(full_year % kYearsPerEra);
    const std::chrono::month month(skip('-') ? number(2, 12) : 0);
    const std::chrono::day day(skip('-') ? number(2, 31) : 0);
    if (!(year / month / day).ok()) return std::nullopt;
    Timestamp time = std::chrono::sys_days(year / month / day) + full_year / kYearsPerEra * kEra;
    if (skip(' ') || skip('T')) {
      time += time_of_day();
      if (skip('.')) time += fraction();
      if (skip('+')) {
        time -= time_of_day();
      } else if (skip('-')) {
        time += time_of_day();
      } else {
        skip('Z');
      }
    }
    if (failed_ || !rest_.empty()) return std::nullopt;
    return time;
  }

 private:
  bool skip(char expected) {
    if (!rest_.starts_with(expected)) return false;
    rest_.remove_prefix(1);
    return true;
  }
  unsigned number(std::size_t digits, unsigned max) {
    const auto parsed = parse_number<unsigned>(rest_.substr(0, digits));
    if (rest_.size() < digits || !parsed || *parsed > max) {
      failed_ = true;
      return 0;
    }
    rest_.remove_prefix(digits);
    return *parsed;
  }
  std::chrono::seconds time_of_day() {
    std::chrono::seconds time = std::chrono::hours(number(2, 23));
    if (skip(':')) time += std::chrono::minutes(number(2, 59));
    if (skip(':')) time += std::chrono::seconds(number(2, 59));
    return time;
  }
  std::chrono::microseconds fraction() {
    unsigned sum = 0;
    for (unsigned unit = 100'000; !rest_.empty() && rest_[0] >= '0' && rest_[0] <= '9'; unit /= 10) {
      sum += unit * number(1, 9);
    }
    return std::chrono::microseconds(sum);
  }

  std::string_view rest_;
  bool failed_ = false;
};

// PostgreSQL's money in the locales C and en_US, such as "-$1,234.50".
std::optional<std::string> amount_of_money(std::string text) {
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  if (text.size() < sign + 5 || text[sign] != '$') return std::nullopt;
  const std::size_t point = text.size() - 3;
  for (std::size_t i = sign + 1; i < text.size(); ++i) {
    const char mark = i == point ? '.' : i < point && (point - i) % 4 == 0 ? ',' : '0';
    if (mark == '0' ? text[i] < '0' || text[i] > '9' : text[i] != mark) return std::nullopt;
  }
  std::erase_if(text, [](char c) { return c == '$' || c == ','; });
  return text;
}

Error zero_date() {
  return Error::internal("found the date 0000-00-00; add zero-dates=null to the MySQL URL, and read a std::optional");
}

// Returns the length of the first element in a comma-separated list, or 0 if its quotes or braces do not match.
std::size_t array_element_length(std::string_view list) {
  bool quoted = false;
  std::size_t depth = 0;
  for (std::size_t i = 0; i < list.size(); ++i) {
    if (list[i] == '"') quoted = !quoted;
    if (quoted) {
      if (list[i] == '\\') ++i;
      continue;
    }
    if (list[i] == ',' && depth == 0) return i;
    if (list[i] == '{') ++depth;
    if (list[i] == '}' && depth-- == 0) return 0;
  }
  return quoted || depth > 0 ? 0 : list.size();
}

Value parse_array_element(std::string_view text, internal::TextKind kind) {
  if (text == "NULL") return std::monostate();
  if (!text.starts_with('"')) return internal::parse_text(text, kind);
  std::string unquoted;
  for (std::size_t i = 1; i + 1 < text.size(); ++i) {
    if (text[i] == '\\') ++i;
    unquoted += text[i];
  }
  return internal::parse_text(unquoted, kind);
}

}  // namespace

Result<Uuid> Codec<Uuid>::decode(const Value& value) {
  if (const auto* blob = std::get_if<Blob>(&value); blob != nullptr && blob->bytes.size() == sizeof(Uuid::bytes)) {
    Uuid id;
    std::ranges::copy(blob->bytes, id.bytes.begin());
    return id;
  }
  auto text = internal::value_as_text(value);
  if (!text) return fail(std::move(text));
  std::string& written = *text;
  if (written.size() == 2 * sizeof(Uuid::bytes)) {
    for (const std::size_t at : {8U, 13U, 18U, 23U}) written.insert(at, 1, '-');
  }
  auto id = Uuid::parse(written);
  if (!id) return fail(internal::undecodable(id.error()));
  return id;
}

Value Codec<Decimal>::encode(const Decimal& number) {
  return internal::unless_unreadable(skerry::internal::StandardMapping<Decimal>::unreadable(number), number.text);
}

Result<Decimal> Codec<Decimal>::decode(const Value& value) {
  if (std::holds_alternative<std::monostate>(value) || std::holds_alternative<Blob>(value)) {
    return fail(Error::internal("expected a decimal number, found NULL or bytes"));
  }
  if (const auto* real = std::get_if<double>(&value); real != nullptr && internal::may_be_rounded(*real)) {
    return fail(Error::internal(
        "a floating-point number with more than 15 digits may be rounded, as SQLite's sums are; add integer cents or "
        "Decimals in C++, or round it in the statement"));
  }
  Decimal number;
  internal::append_plain_text(number.text, value);
  if (skerry::internal::StandardMapping<Decimal>::unreadable(number) == nullptr) return number;
  if (auto amount = amount_of_money(number.text)) return Decimal{*std::move(amount)};
  return fail(Error::internal("a column's text is no decimal number; cast money to numeric, or read a string"));
}

// The width is fixed in the years 0 to 9999, so that SQLite sorts the text by time.
Value Codec<Timestamp>::encode(Timestamp time) {
  if (time == Timestamp::min()) return "-infinity";
  if (time == Timestamp::max()) return "infinity";
  const std::int64_t eras = time.time_since_epoch() / kEra;
  time -= eras * kEra;
  const auto midnight = std::chrono::floor<std::chrono::days>(time);
  const std::chrono::year_month_day date(midnight);
  const std::chrono::hh_mm_ss clock(time - midnight);
  const std::int64_t year = static_cast<int>(date.year()) + eras * kYearsPerEra;
  return fmt::format("{}{:04}-{:02}-{:02} {:02}:{:02}:{:02}.{:06}Z", year < 0 ? "-" : "", std::abs(year),
                     static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                     clock.minutes().count(), clock.seconds().count(), clock.subseconds().count());
}

Result<Timestamp> Codec<Timestamp>::decode(const Value& value) {
  auto text = internal::value_as_text(value);
  if (!text) return fail(std::move(text));
  if (*text == "-infinity") return Timestamp::min();
  if (*text == "infinity") return Timestamp::max();
  if (const auto time = TimestampParser(*text).parse()) return *time;
  if (text->starts_with("0000-00-00")) return fail(zero_date());
  return fail(Error::internal("expected an ISO 8601 date or timestamp"));
}

Value internal::DefaultCodec<std::chrono::year_month_day>::encode(std::chrono::year_month_day date) {
  using Text = skerry::internal::StandardMapping<std::chrono::year_month_day>;
  return unless_unreadable(Text::unreadable(date), Text::encode(date));
}

Result<std::chrono::year_month_day> internal::DefaultCodec<std::chrono::year_month_day>::decode(const Value& value) {
  auto text = value_as_text(value);
  if (!text) return fail(std::move(text));
  if (text->starts_with("0000-00-00")) return fail(zero_date());
  if (text->ends_with("infinity") || text->ends_with(" BC"))
    return fail(Error::internal("a Date has only the years 1 to 9999; read infinity or BC as a std::chrono::sys_days"));
  constexpr std::string_view kMidnight = " 00:00:00.000000Z";  // of a sys_days on SQLite
  if (text->ends_with(kMidnight)) text->resize(text->size() - kMidnight.size());
  auto date = skerry::internal::StandardMapping<std::chrono::year_month_day>::decode(*text);
  if (!date) return fail(undecodable(date.error()));
  return date;
}

Result<float> internal::DefaultCodec<float>::decode(const Value& value) {
  auto real = value_as_real(value);
  if (!real) return fail(std::move(real));
  const auto number = static_cast<float>(*real);
  if (std::isinf(number) && !std::isinf(*real)) return fail(Error::internal("{} is out of range for a float", *real));
  return number;
}

Value internal::encode_unsigned(std::uint64_t number) {
  if (std::in_range<std::int64_t>(number)) return static_cast<std::int64_t>(number);
  return to_parameter(Decimal{std::to_string(number)});
}

Result<std::uint64_t> internal::decode_unsigned(const Value& value) {
  if (const auto* text = std::get_if<std::string>(&value)) {
    if (const auto number = parse_number<std::uint64_t>(*text)) return *number;
  }
  return value_as_integer(value, 0, std::numeric_limits<std::int64_t>::max());
}

Value internal::encode_enum(std::span<const Enumerator> enumerators, std::int64_t number) {
  const auto found = std::ranges::find(enumerators, number, &Enumerator::number);
  if (found == enumerators.end()) return unless_unreadable(skerry::internal::kUndescribedEnumerator, number);
  return skerry::internal::enumerator_text(found->name);
}

Result<std::int64_t> internal::decode_enum(std::span<const Enumerator> enumerators, const Value& value) {
  std::string text;
  append_text(text, value);
  const std::optional<std::int64_t> number = parse_number<std::int64_t>(text);
  for (const Enumerator& each : enumerators) {
    if (number == each.number || text == skerry::internal::enumerator_text(each.name)) return each.number;
  }
  return fail(Error::internal("the value is none of the enumerators that BOOST_DESCRIBE_ENUM lists"));
}

std::string internal::format_array(const std::vector<Value>& elements, TextKind kind) {
  std::string array = "{";
  std::string text;
  for (const Value& element : elements) {
    if (array.size() > 1) array += ',';
    if (std::holds_alternative<std::monostate>(element)) {
      array += "NULL";
      continue;
    }
    text.clear();
    append_text(text, element);
    text.resize(without_list_mark(text).size());
    if (kind == TextKind::kText || kind == TextKind::kBlob) {
      array += '"';
      for (const char c : text) {
        if (c == '"' || c == '\\') array += '\\';
        array += c;
      }
      array += '"';
    } else {
      array += text;
    }
  }
  array += '}';
  return array;
}

Result<std::vector<Value>> internal::parse_array(const Value& array, TextKind kind) {
  auto text = value_as_text(array);
  if (!text) return fail(std::move(text));
  std::string_view rest = without_list_mark(*text);
  if (rest.starts_with('[')) rest.remove_prefix(rest.find('=') + 1);  // explicit bounds: [0:1]={7,8}
  if (!rest.starts_with('{') || !rest.ends_with('}')) return fail(Error::internal("expected an array, found text"));
  rest = rest.substr(1, rest.size() - 2);
  std::vector<Value> elements;
  while (!rest.empty()) {
    const std::size_t length = array_element_length(rest);
    if (length == 0 || length + 1 == rest.size()) return fail(Error::internal("the array is malformed"));
    if (rest.starts_with('{') != (kind == TextKind::kArray)) {
      return fail(Error::internal("the array and the C++ type have different numbers of dimensions"));
    }
    elements.push_back(parse_array_element(rest.substr(0, length), kind));
    rest.remove_prefix(std::min(length + 1, rest.size()));
  }
  return elements;
}

}  // namespace skerry::sql
