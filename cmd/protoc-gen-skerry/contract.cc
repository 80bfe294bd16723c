// SPDX-License-Identifier: Apache-2.0
#include "cmd/protoc-gen-skerry/contract.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string_view>

#include "skerry/base/internal/text.h"

namespace skerry::protoc_gen {
namespace {

using google::protobuf::DescriptorProto;
using google::protobuf::EnumDescriptorProto;
using google::protobuf::EnumValueDescriptorProto;
using google::protobuf::FieldDescriptorProto;
using google::protobuf::FileDescriptorSet;
using google::protobuf::MethodDescriptorProto;
using google::protobuf::ServiceDescriptorProto;

/// The declarations in a set of files, by full name.
struct Declared {
  std::map<std::string, const DescriptorProto*> messages;
  std::map<std::string, const EnumDescriptorProto*> enums;
  std::map<std::string, const ServiceDescriptorProto*> services;
};

void add_message(const std::string& scope, const DescriptorProto& message, Declared& declared) {
  const std::string name = scope + message.name();
  declared.messages.emplace(name, &message);
  for (const EnumDescriptorProto& one : message.enum_type()) declared.enums.emplace(name + "." + one.name(), &one);
  for (const DescriptorProto& nested : message.nested_type()) add_message(name + ".", nested, declared);
}

Declared declared_in(const FileDescriptorSet& files) {
  Declared declared;
  for (const auto& file : files.file()) {
    const std::string scope = file.package().empty() ? "" : file.package() + ".";
    for (const DescriptorProto& message : file.message_type()) add_message(scope, message, declared);
    for (const EnumDescriptorProto& one : file.enum_type()) declared.enums.emplace(scope + one.name(), &one);
    for (const ServiceDescriptorProto& one : file.service()) declared.services.emplace(scope + one.name(), &one);
  }
  return declared;
}

/// The first element that satisfies the condition, or null.
template <class List, class Condition>
auto* find_in(const List& list, Condition condition) {
  const auto found = std::find_if(list.begin(), list.end(), condition);
  return found != list.end() ? &*found : nullptr;
}

/// "shop.Item" for ".shop.Item".
std::string_view without_dot(std::string_view type) {
  if (type.starts_with('.')) type.remove_prefix(1);
  return type;
}

/// "repeated shop.Item", "string".
std::string type_text(const FieldDescriptorProto& field) {
  constexpr std::string_view kPrefix = "TYPE_";
  std::string type(without_dot(field.type_name()));
  if (type.empty()) {
    type = FieldDescriptorProto::Type_Name(field.type()).substr(kPrefix.size());
    make_lower_case(type);
  }
  return field.label() == FieldDescriptorProto::LABEL_REPEATED ? "repeated " + type : type;
}

/// The oneof that a field shares with others; empty for a field on its own.
std::string_view oneof_name(const DescriptorProto& message, const FieldDescriptorProto& field) {
  if (!field.has_oneof_index() || field.proto3_optional()) return {};
  return message.oneof_decl(field.oneof_index()).name();
}

/// Whether both the number and the name are reserved. `end` is the exclusive end of the range.
template <class Type, class Element, class End>
bool is_reserved(const Type& type, const Element& element, End end) {
  return find_in(type.reserved_range(),
                 [&](const auto& range) {
                   return range.start() <= element.number() && element.number() < end(range);
                 }) != nullptr &&
         find_in(type.reserved_name(), [&](const std::string& name) { return name == element.name(); }) != nullptr;
}

class Comparison {
 public:
  void compare(const Declared& before, const Declared& now) {
    each_pair(before.messages, now.messages, "message", &Comparison::compare_messages);
    each_pair(before.enums, now.enums, "enum", &Comparison::compare_enums);
    each_pair(before.services, now.services, "service", &Comparison::compare_services);
  }
  std::vector<std::string> take() { return std::move(found_); }

 private:
  template <class... Args>
  void add(fmt::format_string<Args...> format, Args&&... args) {
    found_.push_back(fmt::format(format, std::forward<Args>(args)...));
  }

  template <class T>
  void each_pair(const std::map<std::string, const T*>& before, const std::map<std::string, const T*>& now,
                 std::string_view kind, void (Comparison::*compare_pair)(const std::string&, const T&, const T&)) {
    for (const auto& [name, old] : before) {
      if (const auto found = now.find(name); found != now.end()) {
        (this->*compare_pair)(name, *old, *found->second);
      } else {
        add("{} {} was removed", kind, name);
      }
    }
  }

  static const FieldDescriptorProto* field_of(const DescriptorProto& message, int number) {
    return find_in(message.field(), [number](const auto& field) { return field.number() == number; });
  }
  void compare_messages(const std::string& name, const DescriptorProto& before, const DescriptorProto& now) {
    for (const FieldDescriptorProto& field : before.field()) {
      const auto* found = field_of(now, field.number());
      if (found != nullptr) {
        compare_fields(fmt::format("{}.{}", name, field.name()), {before, field}, {now, *found});
      } else if (!is_reserved(now, field, [](const auto& range) { return range.end(); })) {
        add("{0}.{1} was removed: add `reserved {2}; reserved \"{1}\";` to prevent reuse of its number", name,
            field.name(), field.number());
      }
    }
    for (const FieldDescriptorProto& field : now.field()) {
      if (field.label() == FieldDescriptorProto::LABEL_REQUIRED && field_of(before, field.number()) == nullptr) {
        add("{}.{} is a new required field, which existing clients do not send", name, field.name());
      }
    }
  }

  struct Field {
    const DescriptorProto& message;
    const FieldDescriptorProto& field;
  };
  void compare_fields(const std::string& name, const Field& before, const Field& now) {
    const std::string old_type = type_text(before.field);
    const std::string new_type = type_text(now.field);
    if (old_type != new_type) {
      add("{} changed from {} to {}: use a new field number", name, old_type, new_type);
    }
    if (before.field.json_name() != now.field.json_name()) {
      add("{0} changed its JSON name from \"{1}\" to \"{2}\": keep the old name with [json_name = \"{1}\"]", name,
          before.field.json_name(), now.field.json_name());
    }
    if (oneof_name(before.message, before.field) != oneof_name(now.message, now.field)) {
      add("{} moved into a oneof, out of one, or from one to another", name);
    }
  }

  void compare_enums(const std::string& name, const EnumDescriptorProto& before, const EnumDescriptorProto& now) {
    for (const EnumValueDescriptorProto& value : before.value()) {
      const auto* same_name = find_in(now.value(), [&](const auto& other) { return other.name() == value.name(); });
      const auto* same_number =
          find_in(now.value(), [&](const auto& other) { return other.number() == value.number(); });
      if (same_name != nullptr && same_name->number() == value.number()) continue;
      if (same_name != nullptr) {
        add("{}.{} changed from {} to {}", name, value.name(), value.number(), same_name->number());
      } else if (same_number != nullptr) {
        add("{}.{} was renamed to {}, which breaks JSON clients: keep the old name as an alias (option allow_alias)",
            name, value.name(), same_number->name());
      } else if (!is_reserved(now, value, [](const auto& range) { return range.end() + 1; })) {
        add("{0}.{1} was removed: add `reserved {2}; reserved \"{1}\";`", name, value.name(), value.number());
      }
    }
  }

  static std::string signature_text(const MethodDescriptorProto& method) {
    return fmt::format("({}{}) returns ({}{})", method.client_streaming() ? "stream " : "",
                       without_dot(method.input_type()), method.server_streaming() ? "stream " : "",
                       without_dot(method.output_type()));
  }
  void compare_services(const std::string& name, const ServiceDescriptorProto& before,
                        const ServiceDescriptorProto& now) {
    for (const MethodDescriptorProto& method : before.method()) {
      const auto* found = find_in(now.method(), [&](const auto& other) { return other.name() == method.name(); });
      if (found == nullptr) {
        add("method {}.{} was removed", name, method.name());
      } else if (signature_text(method) != signature_text(*found)) {
        add("method {}.{} changed from {} to {}: use a new method name", name, method.name(), signature_text(method),
            signature_text(*found));
      }
    }
  }

  std::vector<std::string> found_;
};

}  // namespace

std::vector<std::string> breaking_changes(const FileDescriptorSet& baseline, const FileDescriptorSet& now) {
  Comparison comparison;
  comparison.compare(declared_in(baseline), declared_in(now));
  return comparison.take();
}

}  // namespace skerry::protoc_gen
