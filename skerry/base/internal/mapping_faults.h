// SPDX-License-Identifier: Apache-2.0
//
// What mapping needs to refuse a missing member or an unreadable value. Only a program's own types are held to these
// rules, because Skerry's structs have to read old files and other products' answers.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

namespace skerry::internal {

// A namespace without types, because GCC leaves the function's own namespace out of their names.
namespace naming {
template <class T>
constexpr const char* signature_of() {
  return __PRETTY_FUNCTION__;
}
}  // namespace naming

constexpr std::string_view type_in_signature(std::string_view signature) {
  signature.remove_prefix(signature.find('=') + 2);
  signature.remove_suffix(1);
  return signature;
}

template <class T>
inline constexpr std::string_view kNameOfType = type_in_signature(naming::signature_of<T>());
/// For a pointer to a member, whether the class that declares the member is Skerry's.
template <class T>
inline constexpr bool kIsSkerrys = kNameOfType<T>.starts_with("skerry::");
template <class M, class T>
inline constexpr bool kIsSkerrys<M T::* const> = kIsSkerrys<T>;

inline constexpr const char* kUndescribedEnumerator = "an enumerator that BOOST_DESCRIBE_ENUM does not list; add it";

struct MemberProbe {
  std::size_t size;
  std::size_t alignment;
  /// Default-initializes the struct in `memory`, and returns the address of the member.
  const void* (*construct)(void* memory);
  void (*destroy)(void* memory);
};
bool is_written_by_constructor(const MemberProbe& probe);

/// Tells `int count = 0;` from `int count;`, which C++ cannot ask, by whether a constructor writes to the member.
template <class T, auto kMember>
bool has_initializer() {
  return is_written_by_constructor(
      {.size = sizeof(T),
       .alignment = alignof(T),
       .construct = [](void* memory) -> const void* {
         const T* object = ::new (memory) T;  // tidy: allow(new) construct_at would zero the members
         return std::addressof(object->*kMember);
       },
       .destroy = [](void* memory) { std::destroy_at(std::launder(static_cast<T*>(memory))); }});
}

}  // namespace skerry::internal
