// SPDX-License-Identifier: Apache-2.0
//
// Reads the options of protovalidate. It uses reflection, because generated classes would clash with a program's own
// copy of validate.proto.
#pragma once

#include <google/protobuf/message.h>

#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace skerry::grpc::validation {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

/// Any integer, bool or enum, or the nanoseconds of a Duration or Timestamp.
using Integer = __int128_t;
using Paths = std::vector<std::string>;
/// A wrapper is represented by its content, an Any by its type URL, and a FieldMask by its paths.
using Value = std::variant<Integer, double, std::string, Paths>;

inline constexpr int kNanosPerSecond = 1'000'000'000;
inline constexpr int kIgnoreIfZero = 1;
inline constexpr int kIgnoreAlways = 3;

/// An option with values, such as `min_len`, or a group of options, such as `string`.
struct Rule {
  std::string name;
  std::vector<Value> values = {};
  std::vector<Rule> children = {};

  const Rule* find(std::string_view child) const;
  /// Returns an empty group if there is no such child.
  const Rule& group(std::string_view child) const;
  /// Returns zero if there is no such child.
  Integer number(std::string_view child) const;
};

Rule rules_of(const FieldDescriptor& field);
Rule rules_of(const Descriptor& type);
Rule rules_of(const google::protobuf::OneofDescriptor& oneof);
/// The field's `ignore` option, including the one that a message's `oneof` rule implies.
Integer ignore_mode(const FieldDescriptor& field, const Rule& rules);

/// The name of the group that applies to one value of the field, such as "int32". Empty for an ordinary message.
std::string_view kind_of(const FieldDescriptor& field);
/// `index` is ignored for a singular field. Precondition: the field has a kind.
Value value_of(const Message& message, const FieldDescriptor& field, int index);
const Message& message_of(const Message& message, const FieldDescriptor& field, int index);
std::string text_of(const Value& value, const FieldDescriptor& field);

/// The rules `gt` or `gte`, and `lt` or `lte`, of a group.
struct Bounds {
  explicit Bounds(const Rule& group);
  /// Whether valid values lie outside the bounds.
  bool is_reversed() const { return low != nullptr && high != nullptr && high->values[0] < low->values[0]; }

  const Rule* low;
  const Rule* high;
};

}  // namespace skerry::grpc::validation
