// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validation/value_checks.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <cmath>
#include <memory>

#include "skerry/base/clock.h"
#include "skerry/base/utf8.h"
#include "skerry/grpc/validation/formats.h"

namespace skerry::grpc::validation {
namespace {

template <class T, class Accepts>
Check check_as(std::string description, Accepts accepts) {
  return {std::move(description),
          [accepts = std::move(accepts)](const Value& value) { return accepts(std::get<T>(value)); }};
}

Check bound_check(const Rule& rule, const FieldDescriptor& field) {
  const Value& bound = rule.values[0];
  const std::string text = text_of(bound, field);
  if (rule.name == "gt") return {"more than " + text, [bound](const Value& value) { return value > bound; }};
  if (rule.name == "gte") return {"at least " + text, [bound](const Value& value) { return value >= bound; }};
  if (rule.name == "lt") return {"less than " + text, [bound](const Value& value) { return value < bound; }};
  return {"at most " + text, [bound](const Value& value) { return value <= bound; }};
}

Check range_check(Bounds bounds, const FieldDescriptor& field) {
  if (bounds.low == nullptr) return bound_check(*bounds.high, field);
  if (bounds.high == nullptr) return bound_check(*bounds.low, field);
  const Check low = bound_check(*bounds.low, field);
  const Check high = bound_check(*bounds.high, field);
  const bool outside = bounds.is_reversed();
  return {low.description + (outside ? " or " : " and ") + high.description, [low, high, outside](const Value& value) {
            return outside ? low.accepts(value) || high.accepts(value) : low.accepts(value) && high.accepts(value);
          }};
}

bool is_under(std::string_view path, const std::vector<Value>& parents) {
  return std::ranges::any_of(parents, [path](const Value& each) {
    const auto& parent = std::get<std::string>(each);
    return path == parent || (path.starts_with(parent) && path[parent.size()] == '.');
  });
}

Check list_check(const Rule& rule, const FieldDescriptor& field) {
  const bool wanted = rule.name == "in";
  std::string text;
  for (const Value& value : rule.values) text += (text.empty() ? "" : ", ") + text_of(value, field);
  if (kind_of(field) == "field_mask") {
    return check_as<Paths>(
        (wanted ? "only paths in " : "no paths in ") + text, [wanted, list = rule.values](const Paths& paths) {
          return std::ranges::all_of(paths, [&](const std::string& path) { return is_under(path, list) == wanted; });
        });
  }
  return {(wanted ? "one of " : "none of ") + text, [wanted, list = rule.values](const Value& value) {
            return (std::ranges::find(list, value) != list.end()) == wanted;
          }};
}

Check length_check(const Rule& rule, bool in_bytes) {
  const Check count = count_check(rule, in_bytes ? "byte" : "character");
  return check_as<std::string>(count.description, [count, in_bytes](std::string_view text) {
    const auto starts_character = [](char c) { return (c & 0xc0) != 0x80; };
    return count.accepts(Integer{in_bytes ? std::ssize(text) : std::ranges::count_if(text, starts_character)});
  });
}

Result<Check> text_check(const Rule& rule, const FieldDescriptor& field) {
  const auto& part = std::get<std::string>(rule.values[0]);
  const std::string quoted = text_of(part, field);
  if (rule.name == "prefix") {
    return check_as<std::string>("the prefix " + quoted,
                                 [part](std::string_view text) { return text.starts_with(part); });
  }
  if (rule.name == "suffix") {
    return check_as<std::string>("the suffix " + quoted,
                                 [part](std::string_view text) { return text.ends_with(part); });
  }
  if (const bool wanted = rule.name == "contains"; wanted || rule.name == "not_contains") {
    return check_as<std::string>((wanted ? "a value with " : "a value without ") + quoted,
                                 [part, wanted](std::string_view text) { return text.contains(part) == wanted; });
  }
  if (rule.name != "pattern") return fail(unsupported(rule));
  const auto pattern = std::make_shared<RE2>(part, RE2::Quiet);
  if (!pattern->ok()) return fail(Error::internal("the pattern is not valid RE2 syntax: {}", pattern->error()));
  return check_as<std::string>("a match of " + part, [pattern](std::string_view text) {
    return is_utf8(text) && RE2::PartialMatch({text.data(), text.size()}, *pattern);
  });
}

Integer age_of(Integer time) { return std::chrono::nanoseconds(system_now().time_since_epoch()).count() - time; }

// The rules that `true` turns on, and `well_known_regex`.
Result<Check> flag_check(const Rule& rule, const Rule& group, const FieldDescriptor& field) {
  std::string name = group.name + "." + rule.name;
  if (rule.name == "finite")
    return check_as<double>("a finite number", [](double real) { return std::isfinite(real); });
  if (name == "timestamp.lt_now") return check_as<Integer>("a past time", [](Integer at) { return age_of(at) >= 0; });
  if (name == "timestamp.gt_now") return check_as<Integer>("a future time", [](Integer at) { return age_of(at) <= 0; });
  if (name == "enum.defined_only") {
    return check_as<Integer>("a value of " + std::string(field.enum_type()->name()),
                             [type = field.enum_type()](Integer number) {
                               return type->FindValueByNumber(static_cast<int>(number)) != nullptr;
                             });
  }
  if (rule.name == "well_known_regex") {
    const bool is_loose = group.find("strict") != nullptr && group.number("strict") == 0;
    name += fmt::format("={}{}", std::max<Integer>(group.number(rule.name), 1), is_loose ? " loose" : "");
  }
  const auto format = std::ranges::find(formats(), std::string_view(name), &Format::rule);
  if (format == formats().end()) return fail(unsupported(rule));
  return check_as<std::string>(std::string(format->description), format->accepts);
}

// Returns an empty check for a rule that is turned off.
Result<Check> single_check(const Rule& rule, const Rule& group, const FieldDescriptor& field) {
  if (rule.values.empty()) return fail(unsupported(rule));
  const Value& first = rule.values[0];
  if (rule.name == "const") return Check{text_of(first, field), [first](const Value& value) { return value == first; }};
  if (rule.name == "in" || rule.name == "not_in") return list_check(rule, field);
  if (std::holds_alternative<std::string>(first)) return text_check(rule, field);
  if (rule.name == "len" || rule.name == "min_len" || rule.name == "max_len") {
    return length_check(rule, group.name == "bytes");
  }
  if (rule.name == "len_bytes" || rule.name == "min_bytes" || rule.name == "max_bytes") return length_check(rule, true);
  const Integer number = group.number(rule.name);
  if (rule.name == "within") {
    return check_as<Integer>(fmt::format("a time within {}s of now", static_cast<double>(number) / kNanosPerSecond),
                             [number](Integer at) {
                               const Integer age = age_of(at);
                               return -number <= age && age <= number;
                             });
  }
  Result<Check> check = flag_check(rule, group, field);
  if (check && number == 0) return Check{};
  return check;
}

}  // namespace

Error unsupported(const Rule& rule) {
  return Error::internal(
      "the rule '{}' is not supported; use a standard rule, or remove it and check this in the method", rule.name);
}

Check count_check(const Rule& rule, std::string_view unit) {
  const Integer bound = std::get<Integer>(rule.values[0]);
  const std::string text = fmt::format("{} {}{}", bound, unit, bound == 1 ? "" : "s");
  if (rule.name.starts_with("min")) return check_as<Integer>("at least " + text, [=](Integer n) { return n >= bound; });
  if (rule.name.starts_with("max")) return check_as<Integer>("at most " + text, [=](Integer n) { return n <= bound; });
  return check_as<Integer>(text, [=](Integer n) { return n == bound; });
}

Result<std::vector<Check>> value_checks(const Rule& group, const FieldDescriptor& field) {
  std::vector<Check> checks;
  const Bounds bounds(group);
  if (bounds.low != nullptr || bounds.high != nullptr) checks.push_back(range_check(bounds, field));
  for (const Rule& rule : group.children) {
    if (&rule == bounds.low || &rule == bounds.high || rule.name == "example" || rule.name == "strict") continue;
    Result<Check> check = single_check(rule, group, field);
    if (!check) return fail(check.error());
    if (check->accepts) checks.push_back(*std::move(check));
  }
  return checks;
}

}  // namespace skerry::grpc::validation
