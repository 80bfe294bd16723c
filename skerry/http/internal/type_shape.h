// SPDX-License-Identifier: Apache-2.0
//
// Constant tables that describe the JSON form of a type (skerry/base/json.h) and the types of a typed handler. The
// OpenAPI document is generated from them. Tables refer to each other through functions, so types may be recursive.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>
#include <variant>

#include "skerry/base/json.h"

namespace skerry::http::internal {

struct TypeShape;
using ShapeFunction = TypeShape (*)();

struct FieldShape {
  std::string_view key;
  ShapeFunction shape = nullptr;
  bool is_required = false;
  /// When the struct is written: whether the key is always there, and whether an empty value is null.
  bool is_always_written = true;
  bool writes_null = true;
  /// Null if the member has no rules.
  const skerry::internal::Constraints* constraints = nullptr;
  /// Writes the member's default. Null unless a schema may show it.
  void (*write_default)(JsonWriter& out) = nullptr;
};

struct TypeShape {
  enum class Kind : std::uint8_t {
    kAny,
    kBool,
    kInteger,
    kNumber,
    kString,
    kEnum,
    kOptional,
    kArray,
    kMap,
    kStruct,
    kUnion
  };

  Kind kind = Kind::kAny;
  /// For integers and numbers. A number that is wider than a double is a Decimal.
  std::uint8_t bytes = 0;
  bool is_unsigned = false;
  /// For optionals, arrays and maps.
  ShapeFunction element = nullptr;
  /// For enums: the C++ names, such as "kRoundRobin".
  std::span<const char* const> enumerators = {};
  /// For structs. For unions, the alternatives under the values of their tags.
  std::span<const FieldShape> fields = {};
  /// For structs: the compiler's name of a function, which contains "T = " and the struct's qualified name.
  const char* signature = "";
  /// For strings: the format and the pattern of the type.
  skerry::internal::Constraints constraints = {};
  /// For arrays.
  bool is_set = false;
  /// For unions, and structs with a tag.
  std::string_view tag_key = {};
  std::string_view tag_value = {};
};

template <class T>
TypeShape shape_of();

/// Other defaults may be secrets or differ for each request. That of a string is shown if the member has rules.
template <class M>
concept HasShownDefault = std::is_arithmetic_v<M> || std::is_enum_v<M> || requires(M span) {
  span.count();
  typename M::period;
};

template <class T, class D>
FieldShape field_shape() {
  namespace mapping = skerry::internal;
  using M = mapping::MemberType<T, D>;
  FieldShape field{.key = mapping::kJsonKey<T, D>,
                   .shape = &shape_of<mapping::SchemaType<T, D>>,
                   .is_required = mapping::is_required_input<T, D>(),
                   .is_always_written = !mapping::kIsPatch<M>,
                   .constraints = mapping::constraints_of<T, D>()};
  if constexpr (mapping::kIsOptional<M>) field.is_always_written = field.writes_null = mapping::writes_null<T, D>();
  if constexpr ((HasShownDefault<typename mapping::Present<M>::type> ||
                 (mapping::HasRule<T, D> && std::same_as<M, std::string>)) &&
                std::default_initializable<T> && mapping::maps_to_json<M>(false)) {
    field.write_default = [](JsonWriter& out) { mapping::write_json(T{}.*D::pointer, out); };
  }
  return field;
}

template <class T, class... D>
std::array<FieldShape, sizeof...(D)> field_shapes(boost::mp11::mp_list<D...>) {
  return {field_shape<T, D>()...};
}

template <class T>
TypeShape shape_of() {
  namespace mapping = skerry::internal;
  using Kind = TypeShape::Kind;
  if constexpr (mapping::Converted<T>) {
    TypeShape shape = shape_of<mapping::Encoded<T>>();
    shape.constraints.describe<mapping::MappingOf<T>>();
    return shape;
  } else if constexpr (std::is_same_v<T, bool>) {
    return {.kind = Kind::kBool};
  } else if constexpr (mapping::JsonInteger<T>) {
    return {.kind = Kind::kInteger, .bytes = sizeof(T), .is_unsigned = std::is_unsigned_v<T>};
  } else if constexpr (std::is_floating_point_v<T>) {
    return {.kind = Kind::kNumber, .bytes = sizeof(T)};
  } else if constexpr (std::is_convertible_v<const T&, std::string_view>) {
    return {.kind = Kind::kString};
  } else if constexpr (mapping::DescribedEnum<T>) {
    static constexpr auto kNames = mapping::enumerator_names<T>();
    return {.kind = Kind::kEnum, .enumerators = kNames};
  } else if constexpr (mapping::Nullable<T>) {
    return {.kind = Kind::kOptional, .element = &shape_of<typename T::value_type>};
  } else if constexpr (mapping::Sequence<T>) {
    return {.kind = Kind::kArray, .element = &shape_of<typename T::value_type>, .is_set = mapping::kIsSet<T>};
  } else if constexpr (mapping::kIsStringMap<T>) {
    return {.kind = Kind::kMap, .element = &shape_of<typename T::mapped_type>};
  } else if constexpr (mapping::DescribedStruct<T>) {
    static const auto kFields = field_shapes<T>(mapping::JsonMembers<T>{});
    constexpr mapping::JsonTag kTag = mapping::tag_of<T>();
    return {.kind = Kind::kStruct,
            .fields = kFields,
            .signature = __PRETTY_FUNCTION__,
            .tag_key = kTag.key,
            .tag_value = kTag.value};
  } else if constexpr (mapping::TaggedUnion<T>) {
    static constexpr auto kAlternatives = []<class... A>(std::type_identity<std::variant<A...>>) {
      return std::array{FieldShape{.key = mapping::tag_of<A>().value, .shape = &shape_of<A>}...};
    }(std::type_identity<T>());
    return {.kind = Kind::kUnion, .fields = kAlternatives, .tag_key = mapping::UnionTags<T>::kKey};
  } else {
    return {};
  }
}

}  // namespace skerry::http::internal
