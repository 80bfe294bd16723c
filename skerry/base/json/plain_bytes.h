// SPDX-License-Identifier: Apache-2.0
//
// Tells which bytes a JSON string can hold as they are: printable ASCII, except the quote and the backslash.
#pragma once

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace skerry::internal {

inline bool is_plain_json(unsigned char c) { return c >= 0x20 && c < 0x80 && c != '"' && c != '\\'; }

/// Tests all bytes of an unsigned integer at once.
template <class Word>
bool are_plain_json(Word bytes) {
  constexpr Word kOnes = ~Word{0} / 0xff;
  const auto below = [](Word word, Word limit) { return (word - kOnes * limit) & ~word; };
  const Word special = bytes | below(bytes, 0x20) | below(bytes ^ (kOnes * '"'), 1) | below(bytes ^ (kOnes * '\\'), 1);
  return (special & (kOnes * 0x80)) == 0;
}

/// The number of plain bytes at the start of the text.
inline std::size_t plain_json_bytes(std::string_view text) {
  std::size_t at = 0;
  for (std::uint64_t bytes = 0; text.size() - at >= sizeof bytes; at += sizeof bytes) {
    std::memcpy(&bytes, text.data() + at, sizeof bytes);
    if (!are_plain_json(bytes)) break;
  }
  while (at < text.size() && is_plain_json(static_cast<unsigned char>(text[at]))) ++at;
  return at;
}

}  // namespace skerry::internal
