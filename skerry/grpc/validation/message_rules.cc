// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validation/message_rules.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>
#include <map>
#include <set>

#include "skerry/base/internal/error_list.h"
#include "skerry/base/internal/text.h"
#include "skerry/grpc/validation/value_checks.h"

namespace skerry::grpc::validation {

/// For a singular field, or for each item, key or value of a collection.
struct ValuePlan {
  bool skips_zero = false;
  std::vector<Check> checks;
  const TypePlan* nested = nullptr;

  bool empty() const { return checks.empty() && nested == nullptr; }
};

struct FieldPlan {
  const FieldDescriptor* field = nullptr;
  bool is_required = false;
  bool skips_unset = false;
  bool is_unique = false;
  std::vector<Check> counts;
  ValuePlan key;
  ValuePlan value;
};

struct OneofPlan {
  std::string name;
  bool is_required = false;
  std::vector<const FieldDescriptor*> fields = {};
};

struct TypePlan {
  std::vector<FieldPlan> fields;
  std::vector<OneofPlan> oneofs;
};

namespace {

using Plans = std::map<const Descriptor*, TypePlan>;
using skerry::internal::FieldError;

constexpr std::size_t kMaxListedFields = 20;
constexpr std::size_t kMaxPathBytes = 200;
constexpr std::size_t kMaxProblemBytes = 300;
// A status holds the list three times, and loses its details beyond kStatusDetailsBytesMax.
constexpr std::size_t kMaxListBytes = 1000;

Result<const TypePlan*> plan_type(const Descriptor& type, Plans& plans);

Result<> expect_only(const Rule& rules, std::string_view kind) {
  for (const Rule& rule : rules.children) {
    if (rule.name == kind || rule.name == "required") continue;
    if (rule.name == "ignore" && rules.number("ignore") <= kIgnoreIfZero) continue;
    if (rule.name == "cel" || rule.children.empty()) return fail(unsupported(rule));
    if (kind.empty()) return fail(Error::internal("{} rules do not apply to a message", rule.name));
    return fail(Error::internal("expected {} rules, not {} rules", kind, rule.name));
  }
  return {};
}

Result<> plan_value(const FieldDescriptor& field, const Rule& rules, Plans& plans, ValuePlan& plan) {
  if (rules.number("ignore") == kIgnoreAlways) return {};
  const std::string_view kind = kind_of(field);
  if (Result<> fits = expect_only(rules, kind); !fits) return fits;
  if (kind.empty()) {
    const auto nested = plan_type(*field.message_type(), plans);
    if (!nested) return fail(nested.error());
    plan.nested = *nested;
    return {};
  }
  auto checks = value_checks(rules.group(kind), field);
  if (!checks) return fail(checks.error());
  plan.checks = *std::move(checks);
  const bool is_element = field.is_repeated() || field.containing_type()->map_key() != nullptr;
  plan.skips_zero = is_element && field.message_type() == nullptr && rules.number("ignore") == kIgnoreIfZero;
  return {};
}

Result<> plan_field(const FieldDescriptor& field, const Rule& rules, Plans& plans, FieldPlan& plan) {
  plan.field = &field;
  plan.is_required = rules.number("required") != 0;
  plan.skips_unset = field.has_presence() || ignore_mode(field, rules) == kIgnoreIfZero;
  if (!field.is_repeated()) return plan_value(field, rules, plans, plan.value);
  const std::string_view kind = field.is_map() ? "map" : "repeated";
  if (Result<> fits = expect_only(rules, kind); !fits) return fits;
  const Rule& group = rules.group(kind);
  for (const Rule& rule : group.children) {
    const std::string& name = rule.name;
    if (name == "min_items" || name == "max_items" || name == "min_pairs" || name == "max_pairs") {
      plan.counts.push_back(count_check(rule, "item"));
    } else if (name != "unique" && name != "items" && name != "keys" && name != "values") {
      return fail(unsupported(rule));
    }
  }
  plan.is_unique = group.number("unique") != 0;
  if (plan.is_unique && (kind_of(field).empty() || kind_of(field) == "any")) {
    return fail(Error::internal("the rule 'unique' does not apply to messages"));
  }
  if (!field.is_map()) return plan_value(field, group.group("items"), plans, plan.value);
  const Descriptor& entry = *field.message_type();
  if (Result<> keys = plan_value(*entry.map_key(), group.group("keys"), plans, plan.key); !keys) return keys;
  return plan_value(*entry.map_value(), group.group("values"), plans, plan.value);
}

Result<> plan_oneofs(const Descriptor& type, std::vector<OneofPlan>& oneofs) {
  const Rule of_message = rules_of(type);
  for (const Rule& rule : of_message.children) {
    if (rule.name != "oneof") return fail(unsupported(rule));
    if (Result<> fits = expect_only(rule, "fields"); !fits) return fits;
    OneofPlan plan{"", rule.number("required") != 0};
    for (const Value& value : rule.group("fields").values) {
      const auto& name = std::get<std::string>(value);
      const FieldDescriptor* field = type.FindFieldByName(name);
      if (field == nullptr || std::ranges::count(plan.fields, field) > 0) {
        return fail(Error::internal("the rule 'oneof' has the unknown or duplicate field '{}'", name));
      }
      plan.fields.push_back(field);
    }
    if (plan.fields.empty()) return fail(Error::internal("the rule 'oneof' needs at least one field"));
    plan.name = plan.fields[0]->name();
    oneofs.push_back(std::move(plan));
  }
  for (int i = 0; i < type.oneof_decl_count(); ++i) {
    const auto& oneof = *type.oneof_decl(i);
    const Rule rules = rules_of(oneof);
    if (Result<> fits = expect_only(rules, ""); !fits) return fits;
    if (rules.number("required") == 0) continue;
    oneofs.push_back({std::string(oneof.name()), true});
    for (int j = 0; j < oneof.field_count(); ++j) oneofs.back().fields.push_back(oneof.field(j));
  }
  return {};
}

// Returns null if the type turns out to have nothing to check.
Result<const TypePlan*> plan_type(const Descriptor& type, Plans& plans) {
  const auto [entry, is_new] = plans.try_emplace(&type);
  TypePlan& plan = entry->second;
  if (!is_new) return &plan;
  if (const Result<> made = plan_oneofs(type, plan.oneofs); !made) {
    return fail(Error(made.error()).annotate(type.full_name()));
  }
  for (int i = 0; i < type.field_count(); ++i) {
    const Rule rules = rules_of(*type.field(i));
    if (rules.number("ignore") == kIgnoreAlways) continue;
    FieldPlan field;
    if (const Result<> made = plan_field(*type.field(i), rules, plans, field); !made) {
      return fail(Error(made.error()).annotate(type.field(i)->full_name()));
    }
    if (!rules.children.empty() || !field.value.empty()) plan.fields.push_back(std::move(field));
  }
  return plan.fields.empty() && plan.oneofs.empty() ? nullptr : &plan;
}

bool is_set(const Message& message, const FieldDescriptor& field) {
  const auto& from = *message.GetReflection();
  return field.is_repeated() ? from.FieldSize(message, &field) > 0 : from.HasField(message, &field);
}

bool has_duplicates(const Message& message, const FieldDescriptor& field, int count) {
  std::set<Value> seen;
  for (int i = 0; i < count; ++i) {
    Value value = value_of(message, field, i);
    if (const auto* real = std::get_if<double>(&value); real != nullptr && std::isnan(*real)) continue;
    if (!seen.insert(std::move(value)).second) return true;
  }
  return false;
}

std::string clipped(const std::string& text, std::size_t max_bytes) {
  return text.size() <= max_bytes ? text : std::string(utf8_prefix(text, max_bytes)) + "...";
}

// A position in a message. It becomes text only if it is reported.
struct Place {
  const Place* parent;
  std::string_view name;
  int index = -1;
  const Message* map_entry = nullptr;

  std::string path() const {
    std::string text = (parent != nullptr ? parent->path() + "." : "").append(name);
    if (map_entry != nullptr) {
      const FieldDescriptor& key = *map_entry->GetDescriptor()->map_key();
      Value value = value_of(*map_entry, key, 0);
      if (auto* long_key = std::get_if<std::string>(&value)) *long_key = clipped(*long_key, kMaxPathBytes);
      text += "[" + text_of(value, key) + "]";
    } else if (index >= 0) {
      text += fmt::format("[{}]", index);
    }
    return text;
  }
};

class Inspection {
 public:
  void visit(const Message& message, const TypePlan& plan, const Place* parent) {
    for (const FieldPlan& field : plan.fields) {
      if (!is_full_) visit_field(message, field, {parent, field.field->name()});
    }
    for (const OneofPlan& oneof : plan.oneofs) {
      const auto count = std::ranges::count_if(oneof.fields, [&](auto* field) { return is_set(message, *field); });
      if (count == 1 || (count == 0 && !oneof.is_required)) continue;
      std::vector<std::string_view> names;
      for (const FieldDescriptor* field : oneof.fields) names.emplace_back(field->name());
      report({parent, oneof.name}, fmt::format("{}one of {}", count == 0 ? "" : "only ", fmt::join(names, ", ")));
    }
  }

  Result<> result() const {
    if (found_.empty()) return {};
    return fail(skerry::internal::error_list(found_, is_full_));
  }

 private:
  void visit_field(const Message& message, const FieldPlan& plan, Place place) {
    const FieldDescriptor& field = *plan.field;
    if (!is_set(message, field)) {
      if (plan.is_required) return report(place, "a value");
      if (plan.skips_unset) return;
    }
    if (!field.is_repeated()) return visit_value(message, field, plan.value, place);
    const int count = message.GetReflection()->FieldSize(message, &field);
    for (const Check& check : plan.counts) {
      if (!check.accepts(Integer{count})) report(place, check.description);
    }
    if (plan.is_unique && has_duplicates(message, field, count)) report(place, "no duplicates");
    if (plan.key.empty() && plan.value.empty()) return;
    for (place.index = 0; place.index < count && !is_full_; ++place.index) {
      if (field.is_map()) {
        place.map_entry = &message_of(message, field, place.index);
        visit_value(*place.map_entry, *field.message_type()->map_key(), plan.key, place, " in the key");
        visit_value(*place.map_entry, *field.message_type()->map_value(), plan.value, place);
      } else {
        visit_value(message, field, plan.value, place);
      }
    }
  }

  void visit_value(const Message& message, const FieldDescriptor& field, const ValuePlan& plan, const Place& place,
                   const char* suffix = "") {
    if (plan.nested != nullptr) visit(message_of(message, field, place.index), *plan.nested, &place);
    if (plan.checks.empty()) return;
    const Value value = value_of(message, field, place.index);
    if (plan.skips_zero && std::visit([]<class T>(const T& held) { return held == T{}; }, value)) return;
    for (const Check& check : plan.checks) {
      if (!check.accepts(value)) report(place, check.description + suffix);
    }
  }

  void report(const Place& place, const std::string& expected) {
    if (is_full_) return;
    FieldError next{clipped(place.path(), kMaxPathBytes), "expected " + clipped(expected, kMaxProblemBytes)};
    const auto same = std::ranges::find(found_, next.field, &FieldError::field);
    const bool is_new = same == found_.end();
    if (!is_new) next.message.insert(0, ", and ");
    bytes_ += (is_new ? next.field.size() : 0) + next.message.size();
    if (bytes_ > kMaxListBytes || (is_new && found_.size() == kMaxListedFields)) {
      is_full_ = true;
    } else if (is_new) {
      found_.push_back(std::move(next));
    } else {
      same->message += next.message;
    }
  }

  std::vector<FieldError> found_;
  std::size_t bytes_ = 0;
  bool is_full_ = false;
};

}  // namespace

Result<MessageRules> MessageRules::make(const Descriptor& type) {
  const auto plans = std::make_shared<Plans>();
  if (const auto made = plan_type(type, *plans); !made) return fail(made.error());
  return MessageRules(std::shared_ptr<const TypePlan>(plans, &plans->at(&type)));
}

Result<> MessageRules::check(const Message& message) const {
  Inspection inspection;
  inspection.visit(message, *plan_, nullptr);
  return inspection.result();
}

}  // namespace skerry::grpc::validation
