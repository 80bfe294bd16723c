// SPDX-License-Identifier: Apache-2.0
//
// Recognizes the tagged unions of docs/build/models.md: a std::variant of structs that each declare a kJsonTag.
#pragma once

#include <boost/json/fwd.hpp>

#include <array>
#include <concepts>
#include <cstddef>
#include <string_view>
#include <variant>

#include "skerry/base/internal/type_mapping.h"

namespace skerry::internal {

struct JsonTag {
  using IsJsonTag = void;
  constexpr explicit JsonTag(std::string_view name, std::string_view tag_key = "type") : value(name), key(tag_key) {}
  std::string_view value;
  std::string_view key;
};

template <class T>
concept Tagged = requires { typename decltype(T::kJsonTag)::IsJsonTag; };

template <class T>
constexpr bool kIsTaggedUnion = false;
template <Tagged First, class... Others>
constexpr bool kIsTaggedUnion<std::variant<First, Others...>> = true;
template <class T>
concept TaggedUnion = kIsTaggedUnion<T> && !Converted<T>;

template <class T>
constexpr JsonTag tag_of() {
  if constexpr (Tagged<T>) {
    return T::kJsonTag;
  } else {
    return JsonTag("", "");
  }
}

template <class T>
struct UnionTags;
template <class... Alternatives>
struct UnionTags<std::variant<Alternatives...>> {
  /// A last alternative of the type boost::json::value takes the unknown tags.
  static constexpr bool kIsOpen =
      std::same_as<boost::mp11::mp_back<boost::mp11::mp_list<Alternatives...>>, boost::json::value>;
  static constexpr std::array<JsonTag, sizeof...(Alternatives)> kTags{tag_of<Alternatives>()...};
  static constexpr std::size_t kTaggedCount = kTags.size() - (kIsOpen ? 1 : 0);
  static constexpr std::string_view kKey = kTags.front().key;

  static_assert(((Tagged<Alternatives> && DescribedStruct<Alternatives> && !Converted<Alternatives>)+...) ==
                    kTaggedCount,
                "each struct of a tagged union needs a description and a kJsonTag, and cannot have a Mapping");
  static_assert(
      [] {
        for (std::size_t i = 0; i < kTaggedCount; ++i) {
          for (std::size_t j = 0; j < i; ++j) {
            if (kTags[i].value == kTags[j].value || kTags[i].key != kTags[j].key) return false;
          }
        }
        return true;
      }(),
      "the tags of a union need different values and the same key");
};

}  // namespace skerry::internal
