// SPDX-License-Identifier: Apache-2.0
#include "skerry/sql/postgres/argument_types.h"

#include <algorithm>
#include <cmath>
#include <limits>

#include "skerry/base/internal/number.h"
#include "skerry/base/internal/text.h"
#include "skerry/sql/backend/text_format.h"
#include "skerry/sql/backend/typed_value.h"
#include "skerry/telemetry/log.h"

namespace skerry::sql::internal::postgres {
namespace {

using Place = ParameterUse::Place;

// Of the parameters that are tried one by one.
constexpr std::size_t kMaxTypeTrials = 100;

bool is_among(TypeOid type, std::initializer_list<TypeOid> types) {
  return std::ranges::find(types, type) != types.end();
}

TypeOid own_type(const Value& argument) {
  using enum TypeOid;
  if (const auto* number = std::get_if<std::int64_t>(&argument))
    return std::in_range<std::int32_t>(*number) ? kInt4 : kInt8;
  if (std::holds_alternative<double>(argument)) return kFloat8;
  // Indexed by Kind.
  constexpr std::array kTypes{kNone, kBool, kNumeric, kUuid, kTimestampTz, kDate, kInterval, kNone};
  const TypeOid type = kTypes.at(static_cast<std::size_t>(type_of(argument).kind));
  return type == kInterval && std::get<std::string>(argument).starts_with('{') ? kIntervalArray : type;
}

// The text of a bytea has escapes, which would be decoded.
bool has_backslash(const Value& argument) {
  const auto* text = std::get_if<std::string>(&argument);
  const Kind kind = type_of(argument).kind;
  return kind == Kind::kEscapedList || (kind == Kind::kPlain && text != nullptr && text->contains('\\'));
}

// Precondition: the argument is a Kind::kEscapedList.
std::string as_bytea_array(const Value& strings) {
  std::vector<Value> elements = parse_array(plain_value(strings), TextKind::kText).value();
  for (Value& element : elements) {
    if (auto* text = std::get_if<std::string>(&element)) element = Blob{std::move(*text)};
  }
  return format_array(elements, TextKind::kBlob);
}

// For a time, of a day.
bool has_fraction(const Value& argument) {
  if (type_of(argument).kind == Kind::kTimestamp) return !is_midnight(argument);
  if (const auto* real = std::get_if<double>(&argument)) return std::trunc(*real) != *real;
  return type_of(argument).kind == Kind::kDecimal && without_type(std::get<std::string>(argument)).contains('.');
}

// A date column would drop it.
bool stores_time_of_day(const Value& argument, ParameterPlace at) {
  return at.place == Place::kStored && !at.is_cast && type_of(argument).kind == Kind::kTimestamp &&
         has_fraction(argument);
}

bool stores_fine_number(const Value& argument, ParameterPlace at) {
  return at.place == Place::kStored && !at.is_cast && !at.is_arithmetic && is_too_fine_for_real(argument);
}

// Of a double or a Decimal, also one such as 500.00.
std::optional<std::int64_t> whole_value(const Value& argument) {
  if (const auto* real = std::get_if<double>(&argument);
      real != nullptr && !has_fraction(argument) && std::abs(*real) < 1e15)
    return static_cast<std::int64_t>(*real);
  if (type_of(argument).kind != Kind::kDecimal) return std::nullopt;
  std::string_view text = without_type(std::get<std::string>(argument));
  const auto whole = parse_number<std::int64_t>(take_until(text, '.'));
  return trim(text, "0").empty() ? whole : std::nullopt;
}

// The argument's own type, if the place leaves room for it. A NULL counts as text, so that a statement that runs with a
// value also runs without.
TypeOid open_type(const Value& argument, ParameterPlace at) {
  if (at.place <= Place::kSelected) return argument.index() == 0 ? TypeOid::kText : own_type(argument);
  const bool may_differ = has_fraction(argument) || (at.is_ordered && type_of(argument).kind == Kind::kDecimal);
  return has_several_forms(argument) || (at.place == Place::kCompared && may_differ) ? own_type(argument)
                                                                                     : TypeOid::kNone;
}

// `range @> ?` expects another range. Returns kNone for a type that is no built-in range or multirange.
TypeOid element_of_range(unsigned type) {
  using enum TypeOid;
  constexpr auto kRanges = std::to_array<std::tuple<unsigned, unsigned, TypeOid>>({{3904, 4451, kInt4},
                                                                                   {3906, 4532, kNumeric},
                                                                                   {3908, 4533, kTimestamp},
                                                                                   {3910, 4534, kTimestampTz},
                                                                                   {3912, 4535, kDate},
                                                                                   {3926, 4536, kInt8}});
  for (const auto& [range, multirange, element] : kRanges) {
    if (type == range || type == multirange) return element;
  }
  return kNone;
}

bool takes_duration(TypeOid type) {
  using enum TypeOid;
  return is_among(type, {kInterval, kTime, kIntervalArray, kTimeArray});
}

// Whether the argument would lose its meaning, or be refused, as the inferred type.
bool is_misread(const Value& argument, TypeOid inferred, ParameterPlace at) {
  using enum TypeOid;
  const TypeOid own = open_type(argument, at);
  const bool is_integer = is_among(inferred, {kInt2, kInt4, kInt8});
  const bool is_point = is_among(inferred, {kDate, kTimestamp, kTimestampTz});
  if (at.place == Place::kStored || own == inferred) return false;
  if (own == kTimestampTz && inferred == kDate) return has_fraction(argument);
  if (own == kInt4 && inferred == kFloat8 && at.is_in_division) return true;
  if (at.place == Place::kCompared) return is_integer && is_among(own, {kFloat8, kNumeric});
  // `(? || ' seconds')::interval` needs the count of a duration, and stored keys may contain the 1 of a bool.
  const bool is_text = inferred == kText && !at.is_concatenated;
  switch (own) {
    case kBool:
      return is_text;
    case kInt4:
      return is_text || is_point || is_among(inferred, {kInt2, kFloat8});
    case kInt8:
    case kNumeric:
    case kFloat8:
      return is_text || is_integer || inferred == kFloat8;
    case kInterval:
      return is_text || is_point || inferred == kTime || (at.unit == ParameterPlace::kUnclear && !at.is_concatenated);
    case kTimestampTz:
    case kDate:
      return is_integer || inferred == kInterval;
    default:
      return false;
  }
}

// For a misread argument. A whole number stays an integer among integers, whose indexes serve no other type.
TypeOid better_type(const Value& argument, TypeOid inferred, ParameterPlace at) {
  using enum TypeOid;
  const bool stays_whole =
      is_among(inferred, {kInt2, kInt4, kInt8}) && whole_value(argument) && !at.is_in_division && at.is_compared;
  return stays_whole ? kInt8 : open_type(argument, at);
}

// Declares types until the server accepts the statement. If it never does, the first error is the clearest.
Task<TypePlan> first_valid_plan(const TypeList* own, const DescribeTypes* describe) {
  TypeList declared(own->size());
  std::optional<Error> first;
  for (std::size_t trial = 0;; ++trial) {
    Result<TypeList> actual = co_await (*describe)(declared).result();
    if (actual) co_return TypePlan{std::move(declared), *std::move(actual)};
    if (!is_type_error(actual.error())) co_return actual.error();
    if (!first) first = actual.error();
    const TypeList before = declared;
    // "could not determine data type of parameter $2", in the server's language
    std::string_view named = actual.error().message();
    named.remove_prefix(named.find('$') + 1);
    const std::size_t index =
        parse_number<std::size_t>(named.substr(0, named.find_first_not_of("0123456789"))).value_or(0) - 1;
    constexpr unsigned kText = std::to_underlying(TypeOid::kText);
    if (index < declared.size()) declared[index] = (*own)[index] != 0 ? (*own)[index] : kText;
    for (std::size_t i = 0; index >= declared.size() && i < declared.size(); ++i) {
      if (declared[i] == 0) declared[i] = (*own)[i];
    }
    if (declared == before || trial == kMaxTypeTrials) co_return *first;
  }
}

Task<bool> try_types(TypePlan* plan, TypeList declared, const DescribeTypes* describe) {
  Result<TypeList> actual = co_await (*describe)(declared).result();
  if (!actual && !is_type_error(actual.error())) co_return actual.error();
  if (actual) *plan = {std::move(declared), *actual};
  co_return actual.has_value();
}

// The text is a count, or an array of counts.
std::string as_intervals(std::string_view text, ArgumentType type) {
  std::string intervals;
  while (!text.empty()) {
    const std::string_view part = text.substr(0, std::max<std::size_t>(text.find_first_not_of("-0123456789"), 1));
    const auto count = parse_number<std::int64_t>(part);
    intervals += count ? duration_text(*count, type) : std::string(part);
    text.remove_prefix(part.size());
  }
  return intervals;
}

}  // namespace

// The server sends the shortest text of a real, so 0.1 survives. It refuses what is out of range.
bool is_too_fine_for_real(const Value& argument) {
  const auto* number = std::get_if<double>(&argument);
  if (number == nullptr || !(std::abs(*number) <= static_cast<double>(std::numeric_limits<float>::max()))) return false;
  const auto real = static_cast<float>(*number);
  return static_cast<double>(real) != *number && parse_number<double>(fmt::format("{}", real)) != *number;
}

Error rounded_by_real(std::size_t index, std::string_view statement) {
  return {Code::kInvalidArgument,
          argument_problem(index,
                           "has more digits than a real column keeps; declare the column as double precision, or pass "
                           "a float",
                           statement)};
}

Result<> check_reals(const StatementText& text, std::span<const Value> arguments, const TypeList& types) {
  for (std::size_t i = 0; i < std::min({arguments.size(), types.size(), text.places.size()}); ++i) {
    if (TypeOid{types[i]} == TypeOid::kFloat4 && stores_fine_number(arguments[i], text.places[i]))
      return fail(rounded_by_real(i, text.sql));
  }
  return {};
}

bool has_several_forms(const Value& argument) {
  const Kind kind = type_of(argument).kind;
  return kind == Kind::kBool || kind == Kind::kDuration || has_backslash(argument);
}

std::string type_signature(const StatementText& text, std::span<const Value> arguments) {
  std::string signature;
  if (arguments.size() != text.places.size()) return signature;
  if (std::ranges::any_of(arguments, has_backslash)) signature = "backslash ";
  bool may_be_rounded = false;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    may_be_rounded = may_be_rounded || stores_fine_number(arguments[i], text.places[i]);
    const TypeOid type = open_type(arguments[i], text.places[i]);
    if (type != TypeOid::kNone) signature += fmt::format("{}:{} ", i, std::to_underlying(type));
    if (type != TypeOid::kNone && has_fraction(arguments[i])) signature += "fraction ";
    if (type != TypeOid::kNone && whole_value(arguments[i])) signature += "whole ";
    if (stores_time_of_day(arguments[i], text.places[i])) signature += fmt::format("{}:time ", i);
  }
  if (may_be_rounded) signature += "fine ";
  return signature;
}

bool is_type_error(const Error& error) {
  constexpr auto kSqlstates =
      std::to_array<std::string_view>({"42725", "42804", "42809", "42846", "42883", "42P08", "42P18"});
  const std::string_view sqlstate = error.detail("sqlstate");
  // Class 22 is for a literal beside the parameter, which is read as the same type.
  return sqlstate.starts_with("22") || std::ranges::find(kSqlstates, sqlstate) != kSqlstates.end();
}

Task<TypePlan> plan_types(const StatementText* text, std::span<const Value> arguments, DescribeTypes describe) {
  TypeList own;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const bool is_free = text->places[i].place <= Place::kSelected;
    own.push_back(is_free ? std::to_underlying(own_type(arguments[i])) : 0);
  }
  TypePlan plan = co_await first_valid_plan(&own, &describe);
  TypeList wanted = plan.declared;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const ParameterPlace at = text->places[i];
    const TypeOid inferred{plan.actual[i]}, type = better_type(arguments[i], inferred, at);
    // `? * ?` must not overflow just because each value is small.
    if (TypeOid{wanted[i]} == TypeOid::kInt4 && at.is_arithmetic && !at.is_constrained)
      wanted[i] = std::to_underlying(TypeOid::kInt8);
    if (const TypeOid element = element_of_range(plan.actual[i]); element != TypeOid::kNone && own[i] != 0)
      wanted[i] = std::to_underlying(element);
    if (is_misread(arguments[i], inferred, at)) wanted[i] = std::to_underlying(type);
  }
  if (wanted != plan.declared) co_await try_types(&plan, wanted, &describe);
  // Parameters that meet only each other, as in the rows of VALUES, must change together.
  TypeList together = plan.declared;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (!text->places[i].is_constrained) together[i] = wanted[i];
  }
  if (together != plan.declared && together != wanted) co_await try_types(&plan, std::move(together), &describe);
  for (std::size_t i = 0, trials = 0; i < wanted.size(); ++i) {
    if (wanted[i] == plan.declared[i]) continue;
    if (++trials > kMaxTypeTrials) {
      log::warning("a statement has too many parameters of uncertain type; add casts", {{"statement", text->summary}});
      break;
    }
    TypeList declared = plan.declared;
    declared[i] = wanted[i];
    if (declared != wanted) co_await try_types(&plan, std::move(declared), &describe);
  }
  // If its column becomes an interval, a count must fail instead of passing for seconds.
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    if (own_type(arguments[i]) == TypeOid::kInterval && kind_of_type(plan.actual[i]) == TextKind::kInteger)
      plan.declared[i] = plan.actual[i];
  }
  co_return plan;
}

std::string find_hazard(const StatementText& text, std::span<const Value> arguments, const TypeList& types) {
  using enum TypeOid;
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const TypeOid own = own_type(arguments[i]), type{types[i]};
    const ParameterPlace at = text.places[i];
    if (type == kDate && stores_time_of_day(arguments[i], at))
      return argument_problem(i, "is a time, of which a date column would keep only the day; pass a Date", text.sql);
    // The difference of two dates is an int4 of days.
    const bool is_unclear =
        at.unit == ParameterPlace::kUnclear || (at.unit == 0 && at.meets_difference && type == kInt4);
    const bool is_unclear_list = own == kIntervalArray && at.unit.value_or(0) != 0 && at.place != Place::kStored;
    if (((own == kInterval && is_unclear) || is_unclear_list) && !takes_duration(type))
      return argument_problem(i, kUnknownUnit, text.sql);
    if (is_among(own, {kInt4, kInt8, kFloat8, kNumeric}) && type == kText && at.is_ordered &&
        (at.place == Place::kComputed || (at.place == Place::kCompared && own == kNumeric)))
      return argument_problem(i,
                              "is a number that would be compared as text, where 10 is less than 9; cast the other "
                              "side to a number, or pass a string",
                              text.sql);
  }
  return {};
}

std::vector<Value> wire_values(const StatementText& text, std::span<const Value> arguments, const TypeList& types) {
  using enum TypeOid;
  std::vector<Value> plain;
  const bool takes_bytes = std::ranges::count(types, std::to_underlying(kBytea)) > 0;
  const auto is_ready = [takes_bytes](const Value& argument) {
    return type_of(argument).kind == Kind::kPlain && !(takes_bytes && has_backslash(argument));
  };
  if (std::ranges::all_of(arguments, is_ready)) return plain;
  plain.reserve(arguments.size());
  for (std::size_t i = 0; i < arguments.size(); ++i) {
    const ArgumentType own = type_of(arguments[i]);
    const TypeOid type = i < types.size() ? TypeOid{types[i]} : kNone;
    const std::int64_t unit = i < text.places.size() ? text.places[i].unit.value_or(0) : 0;
    const bool meets_words = type == kText && text.converts_to_text && text.places[i].place == Place::kComputed;
    if (own.kind == Kind::kDuration && takes_duration(type)) {
      plain.emplace_back(as_intervals(without_type(std::get<std::string>(arguments[i])), own));
    } else if (type == kBytea && has_backslash(arguments[i])) {
      plain.emplace_back(Blob{std::string(without_type(std::get<std::string>(arguments[i])))});
    } else if (type == kByteaArray && own.kind == Kind::kEscapedList) {
      plain.emplace_back(as_bytea_array(arguments[i]));
    } else if (unit > 0 && own_type(arguments[i]) == kInterval) {
      plain.emplace_back(count_in_unit(arguments[i], unit));
    } else if (own.kind == Kind::kBool && (meets_words || is_among(type, {kJson, kJsonb}))) {
      plain.emplace_back(std::get<std::string>(arguments[i]).starts_with('1') ? "true" : "false");
    } else if (const auto whole = is_among(type, {kInt2, kInt4, kInt8}) ? whole_value(arguments[i]) : std::nullopt) {
      plain.emplace_back(*whole);
    } else {
      plain.push_back(plain_value(arguments[i]));
    }
  }
  return plain;
}

}  // namespace skerry::sql::internal::postgres
