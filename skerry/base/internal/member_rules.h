// SPDX-License-Identifier: Apache-2.0
//
// Looks up at compile time what a struct declares about a member: its key and its rules (skerry/base/rules.h). The
// declarations are recognized by their types, because a struct may use a name such as kRules for something else.
#pragma once

#include <boost/describe/bases.hpp>

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>

#include "skerry/base/internal/constraints.h"
#include "skerry/base/internal/json_tag.h"
#include "skerry/base/internal/mapping_faults.h"
#include "skerry/base/internal/type_mapping.h"

namespace skerry::internal {

enum class JsonNulls : std::uint8_t { kOmit, kWrite };

inline constexpr std::size_t kMaxChecksPerMember = 4;

/// The T of an optional or a Patch, and any other type itself.
template <class M>
struct Present : std::type_identity<M> {};
template <Nullable M>
struct Present<M> : std::type_identity<typename M::value_type> {};

template <class M>
struct MemberRule {
  struct Check {
    bool (*holds)(const typename Present<M>::type& value) = nullptr;
    std::string_view problem;
  };
  Constraints constraints;
  std::array<Check, kMaxChecksPerMember> checks = {};
  std::size_t check_count = 0;
  std::string_view key;
  bool is_declared = false;
  bool is_required = false;
  bool writes_null = false;
  bool is_defaulted = false;
};

template <class Pointer, class M>
struct RuleEntry {
  Pointer member;
  MemberRule<M> rule;
};

template <class... Entries>
struct RuleList {
  using IsRuleList = void;
  std::tuple<Entries...> entries;
};

template <class T>
concept DeclaresRules = requires { typename decltype(T::kRules)::IsRuleList; };
/// spell_key is in skerry/base/rules.h.
template <class T>
concept DeclaresNames = requires(char* out) { spell_key(T::kJsonNames, std::string_view(), out); };
template <class T>
concept WritesNulls = T::kJsonNulls == JsonNulls::kWrite;

template <class T>
using PublicBases = boost::describe::describe_bases<T, boost::describe::mod_public>;
template <class T>
using DescribedBases = boost::mp11::mp_eval_or<boost::mp11::mp_list<>, PublicBases, T>;

template <class T, class Bases = DescribedBases<T>>
constexpr bool kHasRules = false;
template <class T, template <class...> class List, class... B>
constexpr bool kHasRules<T, List<B...>> = (DeclaresRules<T> || ... || kHasRules<typename B::type>);

template <class A, class B>
constexpr bool is_same_member(A a, B b) {
  if constexpr (std::is_same_v<A, B>) {
    return a == b;
  } else {
    return false;
  }
}

/// A struct's rule for a member replaces that of its base.
template <class T, class Pointer, class M>
constexpr void find_rule(Pointer member, MemberRule<M>& found) {
  boost::mp11::mp_for_each<DescribedBases<T>>(
      [&](auto base) { find_rule<typename decltype(base)::type>(member, found); });
  if constexpr (DeclaresRules<T>) {
    const auto take = [&](const auto& entry) {
      if constexpr (std::is_same_v<decltype(entry.member), Pointer>) {
        if (entry.member == member) found = entry.rule;
      }
    };
    std::apply([&](const auto&... entries) { (take(entries), ...); }, T::kRules.entries);
  }
}

template <class T, class D>
constexpr auto rule_of() {
  MemberRule<MemberType<T, D>> found;
  find_rule<T>(D::pointer, found);
  return found;
}

/// D is the member's descriptor.
template <class T, class D>
inline constexpr auto kRuleOf = rule_of<T, D>();
template <class T, class D>
concept HasRule = kHasRules<T> && kRuleOf<T, D>.is_declared;
template <class T, class D>
concept IsRenamed = kHasRules<T> && !kRuleOf<T, D>.key.empty();

template <class T, class D>
concept IsWrittenAsNumber = HasRule<T, D> && kRuleOf<T, D>.constraints.is_number;
/// The type that a schema describes for a member. A long double stands for a Decimal that is a number.
template <class T, class D>
using SchemaType =
    std::conditional_t<!IsWrittenAsNumber<T, D>, MemberType<T, D>,
                       std::conditional_t<Nullable<MemberType<T, D>>, std::optional<long double>, long double>>;

template <class T, class D>
constexpr const Constraints* constraints_of() {
  if constexpr (HasRule<T, D>) {
    return &kRuleOf<T, D>.constraints;
  } else {
    return nullptr;
  }
}

template <class T, class D>
constexpr auto spelled_key() {
  std::array<char, json_key(D::name).size() + 1> key{};
  spell_key(T::kJsonNames, json_key(D::name), key.data());
  return key;
}
template <class T, class D>
inline constexpr auto kSpelledKey = spelled_key<T, D>();

template <class T, class D>
constexpr std::string_view key_of_member() {
  if constexpr (IsRenamed<T, D>) {
    return kRuleOf<T, D>.key;
  } else if constexpr (DeclaresNames<T>) {
    return kSpelledKey<T, D>.data();
  } else {
    return json_key(D::name);
  }
}
template <class T, class D>
inline constexpr std::string_view kJsonKey = key_of_member<T, D>();

template <class T>
constexpr auto json_keys() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    return std::array<std::string_view, sizeof...(D)>{kJsonKey<T, D>...};
  }(JsonMembers<T>{});
}

/// The keys of the members, and after them that of the tag.
template <class T>
constexpr auto object_keys() {
  return []<class... D>(boost::mp11::mp_list<D...>) {
    if constexpr (Tagged<T>) {
      return std::array<std::string_view, sizeof...(D) + 1>{kJsonKey<T, D>..., T::kJsonTag.key};
    } else {
      return json_keys<T>();
    }
  }(JsonMembers<T>{});
}

/// Whether T has rules, may have a default that could not be read, or always contains such a type.
template <class T>
constexpr bool is_checked() {
  if constexpr (Converted<T>) {
    return HasOwnMapping<T> || requires { typename MappingOf<T>::HasInvalidDefault; } || is_checked<Encoded<T>>();
  } else if constexpr (!DescribedStruct<T>) {
    return TaggedUnion<T>;
  } else if constexpr (kHasRules<T>) {
    return true;
  } else {
    return []<class... D>(boost::mp11::mp_list<D...>) {
      return (is_checked<MemberType<T, D>>() || ...);
    }(JsonMembers<T>{});
  }
}
template <class T>
concept CheckedStruct = !Converted<T> && DescribedStruct<T> && is_checked<T>();

/// Whether each rule has a described member to itself. Any other rule would be ignored.
template <class T, class... D>
consteval bool rules_have_members(boost::mp11::mp_list<D...>) {
  if constexpr (DeclaresRules<T>) {
    const auto is_ruled = [](auto member) {
      return std::apply([&](const auto&... entries) { return (is_same_member(entries.member, member) || ...); },
                        T::kRules.entries);
    };
    return (0U + ... + (is_ruled(D::pointer) ? 1U : 0U)) == std::tuple_size_v<decltype(T::kRules.entries)>;
  } else {
    return true;
  }
}

template <class T>
consteval bool keys_are_distinct() {
  if constexpr (kHasRules<T> || DeclaresNames<T> || Tagged<T>) {
    constexpr auto kKeys = object_keys<T>();
    for (std::size_t i = 0; i < kKeys.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        if (kKeys[i] == kKeys[j]) return false;
      }
    }
  }
  return true;
}

template <class T>
struct SoundDeclarations : WholeDescription<T> {
  static_assert(rules_have_members<T>(JsonMembers<T>{}),
                "kRules names a member twice, or one that BOOST_DESCRIBE_STRUCT does not list");
  static_assert(keys_are_distinct<T>(), "two members have the same JSON key, or one has that of the tag");
};

}  // namespace skerry::internal
