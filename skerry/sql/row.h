// SPDX-License-Identifier: Apache-2.0
//
// Row is one row of a query result, with conversions to C++ types. Most code asks for a struct, whose fields are
// matched to columns by name.
//
//   struct User { std::string name; int age = 0; };
//   BOOST_DESCRIBE_STRUCT(User, (), (name, age))
//
// Then, in a coroutine:
//
//   auto user = co_await db.one<User>("select name, age from users where id = ?", id);  // std::optional<User>
//   auto count = co_await db.one<std::int64_t>("select count(*) from users");
#pragma once

#include <boost/describe/members.hpp>
#include <boost/describe/modifiers.hpp>
#include <boost/mp11/algorithm.hpp>

#include <concepts>
#include <cstddef>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "skerry/base/check.h"
#include "skerry/base/internal/member_rules.h"
#include "skerry/base/result.h"
#include "skerry/sql/value.h"

namespace skerry::sql {

class Row;

namespace internal {

class RowTaker;
template <class T>
class RowConverter;

using Columns = std::shared_ptr<const std::vector<std::string>>;

// Conversions fail with INTERNAL, because a type mismatch is the fault of the program or its data, not of its client.
Result<std::int64_t> value_as_integer(const Value& value, std::int64_t min, std::int64_t max);
Result<double> value_as_real(const Value& value);
Result<std::string> value_as_text(const Value& value);
Result<Blob> value_as_blob(const Value& value);
Error in_column(std::string_view column, Error error);
Error no_column(std::string_view column);
Error not_one_column(std::size_t count);
/// Makes the error of a type's decode() INTERNAL.
Error undecodable(const Error& error);

template <class T>
constexpr bool kIsOptional = false;
template <class T>
constexpr bool kIsOptional<std::optional<T>> = true;

template <class T>
concept RowStruct = skerry::internal::DescribedStruct<T> && !HasCodec<T> && !skerry::internal::HasOwnMapping<T>;
template <class T>
concept OptionalRowStruct = kIsOptional<T> && RowStruct<typename T::value_type>;

/// For the member of T with the descriptor D.
template <class T, class D, class M = skerry::internal::MemberType<T, D>>
concept NeedsNoColumn = !RowStruct<M> && !OptionalRowStruct<M> && (kIsOptional<M> || requires {
  requires skerry::internal::HasRule<T, D> && skerry::internal::kRuleOf<T, D>.is_defaulted;
});

/// Whether value_as<T> compiles.
template <class T>
constexpr bool is_column_type() {
  if constexpr (skerry::internal::HasOwnMapping<T> && !HasCodec<T>) {
    return skerry::internal::Decodable<T> && is_column_type<skerry::internal::Encoded<T>>();
  } else if constexpr (kIsOptional<T> || IsList<T> || (skerry::internal::kIsSet<T> && !HasCodec<T>)) {
    return is_column_type<typename T::value_type>();
  } else {
    return BindableInteger<T> || std::same_as<T, double> || std::same_as<T, std::string> || std::same_as<T, Blob> ||
           std::same_as<T, Value> || HasCodec<T> || HasDefaultCodec<T>;
  }
}

// A short compile error, like that of skerry/base/json_mapping.h.
template <auto kMember>
[[gnu::error("no SQL mapping for this member's type: wrap it in sql::Json, or specialize skerry::Mapping"),
  gnu::noinline]] void
unmapped_member() noexcept {
  SKERRY_CHECK(false, "a member has no SQL mapping");
}

template <class T>
Result<T> value_as(const Value& value) {
  if constexpr (kIsOptional<T>) {
    if (std::holds_alternative<std::monostate>(value)) return T();
    auto inner = value_as<typename T::value_type>(value);
    if (!inner) return fail(std::move(inner));
    return T(*std::move(inner));
  } else if constexpr (std::same_as<T, Value>) {
    return value;
  } else if constexpr (std::same_as<T, bool>) {
    auto number = value_as_integer(value, 0, 1);
    if (!number) return fail(std::move(number));
    return *number != 0;
  } else if constexpr (BindableInteger<T>) {
    auto number = value_as_integer(value, std::numeric_limits<T>::min(), std::numeric_limits<T>::max());
    if (!number) return fail(std::move(number));
    return static_cast<T>(*number);
  } else if constexpr (std::same_as<T, double>) {
    return value_as_real(value);
  } else if constexpr (std::same_as<T, std::string>) {
    return value_as_text(value);
  } else if constexpr (std::same_as<T, Blob>) {
    return value_as_blob(value);
  } else if constexpr (HasCodec<T>) {
    return Codec<T>::decode(value);
  } else if constexpr (skerry::internal::HasOwnMapping<T>) {
    auto encoded = value_as<skerry::internal::Encoded<T>>(value);
    if (!encoded) return fail(std::move(encoded));
    Result<T> decoded = skerry::internal::OwnMapping<T>::decode(*std::move(encoded));
    if (!decoded) return fail(undecodable(decoded.error()));
    return decoded;
  } else if constexpr (HasDefaultCodec<T>) {
    return DefaultCodec<T>::decode(value);
  } else {
    static_assert(sizeof(T) == 0, "unsupported SQL row or column type; a struct needs BOOST_DESCRIBE_STRUCT");
    std::unreachable();
  }
}

}  // namespace internal

class Row {
 public:
  Row(internal::Columns columns, std::vector<Value> values)
      : columns_(std::move(columns)), values_(std::move(values)) {}

  const std::vector<std::string>& columns() const { return *columns_; }
  const std::vector<Value>& values() const { return values_; }

  /// Returns the named column as a T: an integer, bool, double, std::string, Blob, Value, a
  /// type of skerry/sql/types.h or with a Codec, or a std::optional of these for a nullable column. Case matters only
  /// if it tells two columns apart. Errors: INTERNAL for an unknown column or a type mismatch, and for a name that
  /// several columns have.
  template <class T>
  Result<T> get(std::string_view column) const {
    const Value* value = find(column);
    if (value == nullptr) return fail(not_found(column));
    auto converted = internal::value_as<T>(*value);
    if (!converted) return fail(internal::in_column(column, std::move(converted).error()));
    return converted;
  }

  /// Converts the whole row to a described struct (fields match columns by name; extra columns are ignored), or a
  /// one-column row to a single value. A nested struct `author` reads the columns `author_id` and so on; if it is
  /// optional, it is empty where they are all NULL. A member that is optional or has the rule defaulted()
  /// needs no column. Errors: see get().
  template <class T>
  Result<T> as() const {
    if constexpr (std::same_as<T, Row>) {
      return *this;
    } else if constexpr (internal::RowStruct<T>) {
      return as_struct<T>({});
    } else {
      if (values_.size() != 1) return fail(internal::not_one_column(values_.size()));
      return get<T>(columns_->front());
    }
  }

 private:
  friend class internal::RowTaker;
  template <class T>
  friend class internal::RowConverter;

  /// Returns a position beyond the values if there is no such column, or several.
  std::size_t position_of(std::string_view column) const;
  const Value* find(std::string_view column) const;
  Error not_found(std::string_view column) const;
  /// Whether the result has no column of this name.
  bool is_left_out(std::string_view column) const;

  /// The start of the column names of a nested struct.
  static std::string nested_prefix(const std::string& prefix, std::string_view member);

  template <class T>
  bool is_null(const std::string& prefix, std::string_view name) const {
    if constexpr (internal::OptionalRowStruct<T>) {
      return is_null<typename T::value_type>(prefix, name);
    } else if constexpr (internal::RowStruct<T>) {
      bool all = true;
      boost::mp11::mp_for_each<skerry::internal::JsonMembers<T>>([&](auto member) {
        all =
            all && is_null<skerry::internal::MemberType<T, decltype(member)>>(nested_prefix(prefix, name), member.name);
      });
      return all;
    } else {
      const std::string column = std::string(prefix) += name;
      const Value* value = find(column);
      return value != nullptr ? std::holds_alternative<std::monostate>(*value) : is_left_out(column);
    }
  }

  template <class T>
  Result<T> get_member(const std::string& prefix, std::string_view name) const {
    if constexpr (internal::OptionalRowStruct<T>) {
      if (is_null<T>(prefix, name)) return T();
      auto nested = get_member<typename T::value_type>(prefix, name);
      if (!nested) return fail(std::move(nested));
      return T(*std::move(nested));
    } else if constexpr (internal::RowStruct<T>) {
      return as_struct<T>(nested_prefix(prefix, name));
    } else {
      return prefix.empty() ? get<T>(name) : get<T>(std::string(prefix) += name);
    }
  }

  template <class T>
  Result<T> as_struct(const std::string& prefix) const {
    static_assert(skerry::internal::WholeDescription<T>::value);
    T out{};
    Result<> result;
    boost::mp11::mp_for_each<skerry::internal::JsonMembers<T>>([&](auto member) {
      using M = skerry::internal::MemberType<T, decltype(member)>;
      if (!result) return;
      if constexpr (!internal::RowStruct<M> && !internal::OptionalRowStruct<M> && !internal::is_column_type<M>()) {
        internal::unmapped_member<decltype(member)::pointer>();
      } else if (auto field = get_member<M>(prefix, member.name)) {
        out.*member.pointer = *std::move(field);
      } else if (!internal::NeedsNoColumn<T, decltype(member)> || !is_left_out(prefix + member.name)) {
        result = fail(std::move(field));
      }
    });
    if (!result) return fail(std::move(result));
    return out;
  }

  internal::Columns columns_;
  std::vector<Value> values_;
};

namespace internal {

/// Receives the rows of a result while an engine reads them, so that none of them needs memory of its own.
class RowTaker {
 public:
  /// Drops the rows of an attempt that has failed.
  virtual void restart() = 0;
  /// The row is overwritten by the next one.
  virtual void take(const Row& row) = 0;

  /// For the engine, to overwrite a row.
  static std::vector<Value>& values_of(Row& row) { return row.values_; }

 protected:
  ~RowTaker() = default;
};

/// Returns false if `out` cannot take the value, without saying why.
template <class M>
bool assign_column(const Value& value, M& out) {
  if constexpr (std::same_as<M, std::string>) {
    const auto* text = std::get_if<std::string>(&value);
    if (text != nullptr) out = *text;
    return text != nullptr;
  } else if constexpr (BindableInteger<M>) {
    const auto* number = std::get_if<std::int64_t>(&value);
    if (number == nullptr || *number < std::int64_t{std::numeric_limits<M>::min()} ||
        *number > std::int64_t{std::numeric_limits<M>::max()}) {
      return false;
    }
    out = static_cast<M>(*number);
    return true;
  } else {
    Result<M> converted = value_as<M>(value);
    if (!converted) return false;
    out = *std::move(converted);
    return true;
  }
}

/// Converts rows as Row::as<T>() does, but looks up the columns of a struct only once for a result.
template <class T>
class RowConverter final : public RowTaker {
 public:
  void reserve(std::size_t count) { rows_.reserve(count); }
  void restart() override {
    rows_.clear();
    failure_.reset();
  }
  void take(const Row& row) override {
    if (failure_) return;
    if constexpr (is_flat_struct()) {
      if (add_by_position(row)) return;
    }
    Result<T> converted = row.as<T>();
    if (converted) {
      rows_.push_back(*std::move(converted));
    } else {
      failure_ = std::move(converted).error();
    }
  }
  /// The rows, or the first conversion error.
  Result<std::vector<T>> finish() && {
    if (failure_) return fail(*std::move(failure_));
    return std::move(rows_);
  }

 private:
  static constexpr bool is_flat_struct() {
    if constexpr (RowStruct<T>) {
      return []<class... D>(boost::mp11::mp_list<D...>) {
        return (is_column_type<skerry::internal::MemberType<T, D>>() && ...);
      }(skerry::internal::JsonMembers<T>{});
    } else {
      return false;
    }
  }

  bool add_by_position(const Row& row) {
    using Members = skerry::internal::JsonMembers<T>;
    if (columns_ != row.columns_) {
      positions_.clear();
      boost::mp11::mp_for_each<Members>([&](auto member) { positions_.push_back(row.position_of(member.name)); });
      columns_ = row.columns_;
    }
    T out{};
    bool fits = true;
    const std::size_t* position = positions_.data();
    boost::mp11::mp_for_each<Members>([&](auto member) {
      fits = fits && *position < row.values_.size() &&
             internal::assign_column(row.values_[*position], out.*member.pointer);
      ++position;
    });
    if (fits) rows_.push_back(std::move(out));
    return fits;
  }

  std::vector<T> rows_;
  std::optional<Error> failure_;
  Columns columns_;
  std::vector<std::size_t> positions_;  // in columns_, for each member
};

}  // namespace internal

/// Converts every row to a T. Fails with the first conversion error.
template <class T>
Result<std::vector<T>> rows_as(std::vector<Row>&& rows) {
  if constexpr (std::same_as<T, Row>) {
    return std::move(rows);
  } else {
    internal::RowConverter<T> converter;
    converter.reserve(rows.size());
    for (const Row& row : rows) converter.take(row);
    return std::move(converter).finish();
  }
}

}  // namespace skerry::sql
