// SPDX-License-Identifier: Apache-2.0
//
// The compile errors for a struct whose description or declarations would be ignored in part.
#pragma once

#include <boost/describe/bases.hpp>
#include <boost/describe/members.hpp>
#include <boost/mp11/algorithm.hpp>

#include <cstddef>
#include <type_traits>

#include "skerry/base/internal/mapping_faults.h"

namespace skerry::internal {

template <class T>
struct WholeDescription : std::true_type {};

struct AnyMember {
  // With const, it loses against a constructor that takes anything, where it would otherwise be ambiguous.
  template <class M>
  operator M() const&&;
};

/// An aggregate takes one initializer for each base and member, and no more.
template <class T>
consteval bool has_undescribed_member() {
  namespace describe = boost::describe;
  namespace mp = boost::mp11;
  constexpr std::size_t kKnown = [] {
    std::size_t count = mp::mp_size<describe::describe_bases<T, describe::mod_any_access>>::value +
                        mp::mp_size<describe::describe_members<T, describe::mod_any_access>>::value;
    if constexpr (requires { T::kUnmappedMembers; }) count += static_cast<std::size_t>(T::kUnmappedMembers);
    return count;
  }();
  if constexpr (!std::is_aggregate_v<T> || std::is_empty_v<T>) {
    return false;
  } else {
    using Initializers = mp::mp_repeat_c<mp::mp_list<AnyMember>, kKnown + 1>;
    return mp::mp_apply<std::is_constructible, mp::mp_push_front<Initializers, T>>::value;
  }
}

template <class T>
concept MisspellsRules = !requires { T::kRules; } && (requires { typename decltype(T::kRule)::IsRuleList; } ||
  requires { typename decltype(T::Rules)::IsRuleList; } || requires { typename decltype(T::rules)::IsRuleList; } ||
  requires { typename decltype(T::k_rules)::IsRuleList; });
template <class T>
concept MisspellsList = (requires { T::kRequiredField; } && !requires { T::kRequiredFields; }) ||
  (requires { T::kSecretField; } && !requires { T::kSecretFields; });

template <template <class...> class List, class... B>
consteval bool bases_are_whole(List<B...>) {
  return (WholeDescription<typename B::type>::value && ...);
}

template <class T>
  requires(boost::describe::has_describe_bases<T>::value && !kIsSkerrys<T>)
struct WholeDescription<T> : std::true_type {
  static_assert(
      !has_undescribed_member<T>(),
      "BOOST_DESCRIBE_STRUCT lacks a member or a base of this struct: add it, or count it in kUnmappedMembers");
  static_assert(!MisspellsRules<T>, "these rules would be ignored: name them kRules");
  static_assert(!MisspellsList<T>, "this list would be ignored: name it kRequiredFields or kSecretFields");
  static_assert(internal::bases_are_whole(boost::describe::describe_bases<T, boost::describe::mod_public>()));
};

}  // namespace skerry::internal
