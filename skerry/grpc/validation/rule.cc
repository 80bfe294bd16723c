// SPDX-License-Identifier: Apache-2.0
#include "skerry/grpc/validation/rule.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <memory>

#include "skerry/base/utf8.h"

namespace skerry::grpc::validation {
namespace {

constexpr int kOptionNumber = 1159;

Rule read_group(std::string name, const Message& message) {
  Rule group{std::move(name)};
  const auto& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const FieldDescriptor* field : fields) {
    Rule rule{field->is_extension() ? "(" + std::string(field->full_name()) + ")" : std::string(field->name())};
    const int count = field->is_repeated() ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      if (kind_of(*field).empty()) {
        group.children.push_back(read_group(rule.name, message_of(message, *field, i)));
      } else {
        rule.values.push_back(value_of(message, *field, i));
      }
    }
    if (!rule.values.empty()) group.children.push_back(std::move(rule));
  }
  if (const auto& unknown = reflection.GetUnknownFields(message); !unknown.empty()) {
    group.children.push_back({fmt::format("number {}", unknown.field(0).number())});
  }
  return group;
}

Rule read_option(const Message& options, const google::protobuf::FileDescriptor& file, const char* name) {
  // The option is an extension or an unknown field, depending on the pool. Its encoding is the same.
  google::protobuf::UnknownFieldSet fields;
  (void)fields.ParseFromString(options.SerializeAsString());
  std::string bytes;
  for (int i = 0; i < fields.field_count(); ++i) {
    const auto& field = fields.field(i);
    if (field.number() == kOptionNumber && field.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED) {
      bytes += field.length_delimited();
    }
  }
  if (bytes.empty()) return {};
  const FieldDescriptor* option = file.pool()->FindExtensionByName(name);
  if (option != nullptr && option->message_type() != nullptr) {
    google::protobuf::DynamicMessageFactory factory;
    const std::unique_ptr<Message> rules(factory.GetPrototype(option->message_type())->New());
    if (rules->ParseFromString(bytes)) return read_group("", *rules);
  }
  return {.name = "", .children = {Rule{fmt::format("number {}", kOptionNumber)}}};
}

Value well_known_value(const Message& message, std::string_view kind) {
  const Descriptor& type = *message.GetDescriptor();
  const auto& reflection = *message.GetReflection();
  if (kind == "duration" || kind == "timestamp") {
    return Integer{reflection.GetInt64(message, type.field(0))} * kNanosPerSecond +
           reflection.GetInt32(message, type.field(1));
  }
  if (kind != "field_mask") return value_of(message, *type.field(0), 0);
  Paths paths;
  for (int i = 0; i < reflection.FieldSize(message, type.field(0)); ++i) {
    paths.push_back(reflection.GetRepeatedString(message, type.field(0), i));
  }
  return paths;
}

std::string integer_text(Integer number, const FieldDescriptor& field) {
  using google::protobuf::util::TimeUtil;
  const std::string_view kind = kind_of(field);
  if (kind == "bool") return number != 0 ? "true" : "false";
  if (kind == "enum") {
    if (const auto* known = field.enum_type()->FindValueByNumber(static_cast<int>(number)))
      return std::string(known->name());
  }
  if (kind != "duration" && kind != "timestamp") return fmt::format("{}", number);
  google::protobuf::Duration time;
  time.set_seconds(static_cast<std::int64_t>(number / kNanosPerSecond));
  time.set_nanos(static_cast<std::int32_t>(number % kNanosPerSecond));
  return kind == "duration" ? TimeUtil::ToString(time) : TimeUtil::ToString(TimeUtil::GetEpoch() + time);
}

}  // namespace

const Rule* Rule::find(std::string_view child) const {
  const auto found = std::ranges::find(children, child, &Rule::name);
  return found != children.end() ? &*found : nullptr;
}

const Rule& Rule::group(std::string_view child) const {
  static const Rule kEmpty{};
  const Rule* found = find(child);
  return found != nullptr ? *found : kEmpty;
}

Integer Rule::number(std::string_view child) const {
  const std::vector<Value>& found = group(child).values;
  return !found.empty() && std::holds_alternative<Integer>(found[0]) ? std::get<Integer>(found[0]) : 0;
}

Bounds::Bounds(const Rule& group) : low(nullptr), high(nullptr) {
  for (const Rule& rule : group.children) {
    if (rule.values.empty()) continue;
    if (rule.name == "gt" || rule.name == "gte") low = &rule;
    if (rule.name == "lt" || rule.name == "lte") high = &rule;
  }
}

Rule rules_of(const FieldDescriptor& field) {
  return read_option(field.options(), *field.file(), "buf.validate.field");
}
Rule rules_of(const Descriptor& type) { return read_option(type.options(), *type.file(), "buf.validate.message"); }
Rule rules_of(const google::protobuf::OneofDescriptor& oneof) {
  return read_option(oneof.options(), *oneof.file(), "buf.validate.oneof");
}

Integer ignore_mode(const FieldDescriptor& field, const Rule& rules) {
  if (rules.find("ignore") != nullptr) return rules.number("ignore");
  const Rule of_message = rules_of(*field.containing_type());
  for (const Rule& oneof : of_message.children) {
    if (std::ranges::count(oneof.group("fields").values, Value(std::string(field.name()))) > 0) return kIgnoreIfZero;
  }
  return 0;
}

std::string_view kind_of(const FieldDescriptor& field) {
  const Descriptor* type = field.message_type();
  if (type == nullptr) return field.type_name();
  // The gateway reads descriptors from other programs, so a name alone does not prove a type's fields.
  const auto has = [type](int index, FieldDescriptor::Type expected, bool repeated = false) {
    return index < type->field_count() && type->field(index)->type() == expected &&
           type->field(index)->is_repeated() == repeated;
  };
  const std::string_view name = type->full_name();
  const bool is_time = has(0, FieldDescriptor::TYPE_INT64) && has(1, FieldDescriptor::TYPE_INT32);
  if (name == "google.protobuf.Duration" && is_time) return "duration";
  if (name == "google.protobuf.Timestamp" && is_time) return "timestamp";
  if (name == "google.protobuf.Any" && has(0, FieldDescriptor::TYPE_STRING)) return "any";
  if (name == "google.protobuf.FieldMask" && has(0, FieldDescriptor::TYPE_STRING, true)) return "field_mask";
  if (type->file()->name() != "google/protobuf/wrappers.proto" || type->field_count() != 1) return "";
  const FieldDescriptor& content = *type->field(0);
  return content.is_repeated() || content.message_type() != nullptr || content.enum_type() != nullptr
             ? ""
             : content.type_name();
}

const Message& message_of(const Message& message, const FieldDescriptor& field, int index) {
  const auto& from = *message.GetReflection();
  return field.is_repeated() ? from.GetRepeatedMessage(message, &field, index) : from.GetMessage(message, &field);
}

Value value_of(const Message& message, const FieldDescriptor& field, int index) {
  using google::protobuf::Reflection;
  const auto get = [&](auto singular, auto repeated) {
    const Reflection& from = *message.GetReflection();
    return field.is_repeated() ? (from.*repeated)(message, &field, index) : (from.*singular)(message, &field);
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return Integer{get(&Reflection::GetInt32, &Reflection::GetRepeatedInt32)};
    case FieldDescriptor::CPPTYPE_INT64:
      return Integer{get(&Reflection::GetInt64, &Reflection::GetRepeatedInt64)};
    case FieldDescriptor::CPPTYPE_UINT32:
      return Integer{get(&Reflection::GetUInt32, &Reflection::GetRepeatedUInt32)};
    case FieldDescriptor::CPPTYPE_UINT64:
      return Integer{get(&Reflection::GetUInt64, &Reflection::GetRepeatedUInt64)};
    case FieldDescriptor::CPPTYPE_BOOL:
      return Integer{get(&Reflection::GetBool, &Reflection::GetRepeatedBool)};
    case FieldDescriptor::CPPTYPE_ENUM:
      return Integer{get(&Reflection::GetEnumValue, &Reflection::GetRepeatedEnumValue)};
    case FieldDescriptor::CPPTYPE_FLOAT:
      return static_cast<double>(get(&Reflection::GetFloat, &Reflection::GetRepeatedFloat));
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return get(&Reflection::GetDouble, &Reflection::GetRepeatedDouble);
    case FieldDescriptor::CPPTYPE_STRING:
      return get(&Reflection::GetString, &Reflection::GetRepeatedString);
    default:
      return well_known_value(message_of(message, field, index), kind_of(field));
  }
}

std::string text_of(const Value& value, const FieldDescriptor& field) {
  if (const auto* number = std::get_if<Integer>(&value)) return integer_text(*number, field);
  if (const auto* paths = std::get_if<Paths>(&value)) return fmt::format("[{}]", fmt::join(*paths, ", "));
  if (const auto* real = std::get_if<double>(&value)) {
    return kind_of(field) == "float" ? fmt::to_string(static_cast<float>(*real)) : fmt::to_string(*real);
  }
  const auto& bytes = std::get<std::string>(value);
  std::string text;
  if (is_utf8(bytes)) {
    append_json_string(text, bytes);
  } else {
    for (const char byte : bytes) text += fmt::format("\\x{:02x}", static_cast<unsigned char>(byte));
  }
  return text;
}

}  // namespace skerry::grpc::validation
