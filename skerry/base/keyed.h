// SPDX-License-Identifier: Apache-2.0
//
// Keyed is a struct with one member that needs no declaration: a body such as {"tags": [...]}, or a single path or
// query parameter. See docs/build/models.md.
//
//   using Tags = Keyed<"tags", std::vector<std::string>>;
//   std::string json = to_json(Tags{{"sea"}});  // {"tags":["sea"]}
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <functional>
#include <string_view>

#include "skerry/base/rules.h"

namespace skerry {
namespace internal {

/// A string literal as a template argument.
template <std::size_t kSize>
struct KeyLiteral {
  static_assert(kSize > 1, "a key cannot be empty");
  consteval KeyLiteral(const char (&literal)[kSize]) { std::copy_n(literal, kSize, text.begin()); }
  std::array<char, kSize> text = {};
};

template <class Struct, class T>
constexpr auto keyed_field(T Struct::* member, std::string_view key) {
  auto named = skerry::field(member).key(key);
  return Nullable<T> ? named : named.required();
}

}  // namespace internal

/// The key is required unless T is an optional or a Patch. `kAddRules` takes the result of field() and returns it with
/// the value's rules. OpenAPI names Keyed<"user", Login> "UserBodyLogin".
template <internal::KeyLiteral kKey, class T, auto kAddRules = std::identity{}>
struct Keyed {
  T value = {};

  static constexpr auto kRules = rules(kAddRules(internal::keyed_field(&Keyed::value, kKey.text.data())));
  BOOST_DESCRIBE_CLASS(Keyed, (), (value), (), ())
};

}  // namespace skerry
