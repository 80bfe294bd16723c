// SPDX-License-Identifier: Apache-2.0
//
// A Redis command: a name and binary-safe arguments. It copies its arguments.
#pragma once

#include <charconv>
#include <concepts>
#include <string>
#include <string_view>
#include <type_traits>

#include "skerry/async/internal/recycled.h"

namespace skerry::redis {

class Command {
 public:
  /// See add() for the argument types.
  template <class... Args>
  explicit Command(std::string_view name, const Args&... arguments) {
    reserve((estimate(name) + ... + estimate(arguments)));
    append(name);
    (add(arguments), ...);
  }

  /// Appends a string, a number, both halves of a pair, or each element of a container of these.
  template <class T>
  Command& add(const T& argument) {
    if constexpr (std::convertible_to<const T&, std::string_view>) {
      append(argument);
    } else if constexpr (std::is_arithmetic_v<T>) {
      static_assert(!std::same_as<T, char> && !std::same_as<T, bool>, "pass a char or a bool as a string or a number");
      char digits[kMaxNumberBytes];
      append({digits, std::to_chars(digits, digits + kMaxNumberBytes, argument).ptr});
    } else if constexpr (requires { argument.second; }) {
      add(argument.first).add(argument.second);
    } else {
      static_assert(requires { argument.begin(); }, "a Redis argument is a string, a number, a pair or a container");
      for (const auto& element : argument) add(element);
    }
    return *this;
  }

  /// The number of words: the name and the arguments.
  std::size_t size() const { return size_; }
  /// Returns a word in linear time, or an empty string if the index is out of range. Word 0 is the name.
  std::string_view operator[](std::size_t index) const;
  /// Appends the command in the wire format.
  void write_to(std::string& out) const;

 private:
  static constexpr std::size_t kMaxNumberBytes = 32;

  template <class T>
  static std::size_t estimate(const T& argument) {
    if constexpr (std::convertible_to<const T&, std::string_view>) {
      return std::string_view(argument).size() + kMaxNumberBytes;
    } else {
      return 2 * kMaxNumberBytes;
    }
  }
  void reserve(std::size_t bytes);
  void append(std::string_view word);

  // malloc is slow when many commands are made before the first is freed, as in a pipeline.
  std::basic_string<char, std::char_traits<char>, skerry::internal::FrameAllocator<char>> encoded_;
  std::size_t size_ = 0;
};

}  // namespace skerry::redis
