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

#include "skerry/base/json.h"

namespace skerry::http::internal {

struct TypeShape;
using ShapeFunction = TypeShape (*)();

struct FieldShape {
  std::string_view key;
  ShapeFunction shape = nullptr;
  bool is_required = false;
};

struct TypeShape {
  enum class Kind : std::uint8_t { kAny, kBool, kInteger, kNumber, kString, kEnum, kOptional, kArray, kMap, kStruct };

  Kind kind = Kind::kAny;
  /// For integers and numbers.
  std::uint8_t bytes = 0;
  bool is_unsigned = false;
  /// For optionals, arrays and maps.
  ShapeFunction element = nullptr;
  /// For enums: the C++ names, such as "kRoundRobin".
  std::span<const char* const> enumerators = {};
  /// For structs.
  std::span<const FieldShape> fields = {};
  /// For structs: the compiler's name of a function, which contains "T = " and the struct's qualified name.
  const char* signature = "";
};

template <class T>
TypeShape shape_of();

template <class T, class... D>
constexpr std::array<FieldShape, sizeof...(D)> field_shapes(boost::mp11::mp_list<D...>) {
  using skerry::internal::json_key;
  return {FieldShape{json_key(D::name), &shape_of<std::remove_cvref_t<decltype(std::declval<T&>().*D::pointer)>>,
                     skerry::internal::is_required<T>(json_key(D::name))}...};
}

template <class T>
TypeShape shape_of() {
  namespace mapping = skerry::internal;
  using Kind = TypeShape::Kind;
  if constexpr (std::is_same_v<T, bool>) {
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
  } else if constexpr (mapping::kIsOptional<T>) {
    return {.kind = Kind::kOptional, .element = &shape_of<typename T::value_type>};
  } else if constexpr (mapping::kIsVector<T>) {
    return {.kind = Kind::kArray, .element = &shape_of<typename T::value_type>};
  } else if constexpr (mapping::kIsStringMap<T>) {
    return {.kind = Kind::kMap, .element = &shape_of<typename T::mapped_type>};
  } else if constexpr (mapping::DescribedStruct<T>) {
    static constexpr auto kFields =
        field_shapes<T>(boost::mp11::mp_rename<mapping::JsonMembers<T>, boost::mp11::mp_list>{});
    return {.kind = Kind::kStruct, .fields = kFields, .signature = __PRETTY_FUNCTION__};
  } else {
    return {};
  }
}

}  // namespace skerry::http::internal
