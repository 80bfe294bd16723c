// SPDX-License-Identifier: Apache-2.0
//
// Patch<T> is a member of a partial update. It tells a missing JSON key (keep the value) from null (clear it) and from
// a value (set it). skerry/sql/patch.h turns a struct of them into an SQL update.
//
//   Patch<std::string> bio = nullptr;
//   std::optional<std::string> stored = "gardener";
//   bio.apply_to(stored);  // nullopt
//
// A value replaces the whole member, unlike in JSON Merge Patch: a nested struct's missing members get their defaults.
#pragma once

#include <concepts>
#include <cstddef>
#include <optional>
#include <type_traits>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/internal/type_mapping.h"

namespace skerry {

template <class T>
class Patch {
 public:
  using value_type = T;

  /// Absent.
  Patch() = default;
  /// Null.
  Patch(std::nullptr_t) : is_absent_(false) {}
  template <class U = T>
    requires(!std::same_as<std::remove_cvref_t<U>, Patch> && std::convertible_to<U, T>)
  Patch(U&& value) : value_(std::in_place, std::forward<U>(value)), is_absent_(false) {}

  bool is_absent() const { return is_absent_; }
  bool is_null() const { return !is_absent_ && !value_; }
  bool has_value() const { return value_.has_value(); }

  /// Precondition: has_value().
  const T& operator*() const {
    SKERRY_CHECK(has_value(), "the Patch is absent or null");
    return *value_;
  }
  const T* operator->() const { return &**this; }

  /// Sets or clears `target`, unless this is absent.
  void apply_to(std::optional<T>& target) const {
    if (!is_absent_) target = value_;
  }
  /// For a target that cannot be null: null sets it to T(). The rule not_null() refuses null instead.
  void apply_to(T& target) const {
    if (!is_absent_) target = value_.value_or(T());
  }

  friend bool operator==(const Patch&, const Patch&) = default;

 private:
  std::optional<T> value_;
  bool is_absent_ = true;
};

namespace internal {
template <class T>
constexpr bool kIsPatch<Patch<T>> = true;
}

}  // namespace skerry
