// SPDX-License-Identifier: Apache-2.0
//
// Compares a statement and the C++ types of its call with a database's schema, without running it. A type is given by
// a sample of its values, in the form in which it would reach the engine.
#pragma once

#include <chrono>
#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "skerry/sql/database.h"

namespace skerry::sql::internal {

struct ReadColumn {
  /// Empty for the only column of a result.
  std::string name;
  /// NULL for a type that may take anything.
  Value sample;
  bool may_be_absent = false;
};

struct TypedStatement {
  std::string sql;
  /// Empty if the types do not show them, as with named().
  std::optional<std::vector<Value>> arguments = std::nullopt;
  std::vector<ReadColumn> columns = {};
  /// That of insert_returning().
  std::string key_column = {};
};

/// Stands for std::uint64_t, whose large values SQLite keeps in a text column.
inline constexpr std::int64_t kUnsignedSample = 64;

/// Returns a sentence for each mistake. Fails only if the database cannot be asked.
Task<std::vector<std::string>> check_statement(Database* database, TypedStatement statement);

template <class T>
Value sample_of() {
  if constexpr (kIsOptional<T>) {
    return sample_of<typename T::value_type>();
  } else if constexpr (IsList<T> || (skerry::internal::kIsSet<T> && !HasCodec<T>)) {
    return format_list({sample_of<typename T::value_type>()}, kTextKind<typename T::value_type>);
  } else if constexpr (std::same_as<T, std::uint64_t>) {
    return kUnsignedSample;
  } else if constexpr (std::same_as<T, Decimal>) {
    return to_parameter(Decimal{"1.5"});
  } else if constexpr (HasCodec<T> && argument_type<T>().kind == ArgumentType::Kind::kPlain) {
    return Value();
  } else if constexpr (skerry::internal::HasOwnMapping<T> && !HasCodec<T>) {
    return sample_of<skerry::internal::Encoded<T>>();
  } else if constexpr (std::same_as<T, std::chrono::year_month_day>) {
    return to_parameter(T(std::chrono::sys_days()));
  } else if constexpr (skerry::internal::DescribedEnum<T>) {
    return to_parameter(skerry::internal::enumerator_values<T>().front());
  } else if constexpr (std::same_as<T, std::nullptr_t> || !std::default_initializable<T>) {
    return {};
  } else if constexpr (std::convertible_to<T, std::string_view>) {
    return "text";
  } else {
    return to_parameter(T{});
  }
}

template <class T>
void add_read_columns(std::vector<ReadColumn>& columns, const std::string& name, bool may_be_absent = false) {
  if constexpr (OptionalRowStruct<T>) {
    add_read_columns<typename T::value_type>(columns, name);
  } else if constexpr (RowStruct<T>) {
    const std::string prefix = name.empty() ? name : std::string(skerry::internal::json_key(name)) + "_";
    boost::mp11::mp_for_each<skerry::internal::JsonMembers<T>>([&]<class D>(D) {
      add_read_columns<skerry::internal::MemberType<T, D>>(columns, prefix + D::name, NeedsNoColumn<T, D>);
    });
  } else if constexpr (skerry::internal::DescribedEnum<T> && !HasCodec<T>) {
    columns.push_back({name, Value(), may_be_absent});  // read from its name or its number
  } else {
    columns.push_back({name, sample_of<T>(), may_be_absent});
  }
}

/// T is the type of the rows, or void.
template <class T, class... Args>
TypedStatement typed_statement(std::string_view sql) {
  TypedStatement statement{std::string(sql)};
  if constexpr (!((std::same_as<Args, NamedArguments> || std::same_as<Args, std::vector<Value>>) || ...))
    statement.arguments = std::vector<Value>{sample_of<Args>()...};
  if constexpr (!std::is_void_v<T> && !std::same_as<T, Row>) add_read_columns<T>(statement.columns, "");
  return statement;
}

}  // namespace skerry::sql::internal
