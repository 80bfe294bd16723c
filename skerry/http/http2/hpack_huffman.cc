// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/http2/hpack_huffman.h"

#include <array>
#include <cstdint>

namespace skerry::http::internal {
namespace {

constexpr std::size_t kSymbols = 257;
constexpr std::uint16_t kEndSymbol = 256;
constexpr unsigned kMaxBits = 30;
/// Codes up to this length, which cover all common header characters, are decoded with one lookup.
constexpr unsigned kLookupBits = 10;

// The code is canonical, so the lengths define it: codes of equal length are consecutive in symbol order and follow the
// shorter codes.
constexpr std::array<std::uint8_t, kSymbols> kBits{
    13, 23, 28, 28, 28, 28, 28, 28, 28, 24, 30, 28, 28, 30, 28, 28,  // 0x00
    28, 28, 28, 28, 28, 28, 30, 28, 28, 28, 28, 28, 28, 28, 28, 28,  // 0x10
    6,  10, 10, 12, 13, 6,  8,  11, 10, 10, 8,  11, 8,  6,  6,  6,   // 0x20
    5,  5,  5,  6,  6,  6,  6,  6,  6,  6,  7,  8,  15, 6,  12, 10,  // 0x30
    13, 6,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,  7,   // 0x40
    7,  7,  7,  7,  7,  7,  7,  7,  8,  7,  8,  13, 19, 13, 14, 6,   // 0x50
    15, 5,  6,  5,  6,  5,  6,  6,  6,  5,  7,  7,  6,  6,  6,  5,   // 0x60
    6,  7,  6,  5,  5,  6,  7,  7,  7,  7,  7,  15, 11, 14, 13, 28,  // 0x70
    20, 22, 20, 20, 22, 22, 22, 23, 22, 23, 23, 23, 23, 23, 24, 23,  // 0x80
    24, 24, 22, 23, 24, 23, 23, 23, 23, 21, 22, 23, 22, 23, 23, 24,  // 0x90
    22, 21, 20, 22, 22, 23, 23, 21, 23, 22, 22, 24, 21, 22, 23, 23,  // 0xa0
    21, 21, 22, 21, 23, 22, 23, 23, 20, 22, 22, 22, 23, 22, 22, 23,  // 0xb0
    26, 26, 20, 19, 22, 23, 22, 25, 26, 26, 26, 27, 27, 26, 24, 25,  // 0xc0
    19, 21, 26, 27, 27, 26, 27, 24, 21, 21, 26, 26, 28, 27, 27, 27,  // 0xd0
    20, 24, 20, 21, 22, 21, 21, 23, 22, 22, 25, 25, 24, 24, 26, 23,  // 0xe0
    26, 27, 26, 26, 27, 27, 27, 27, 27, 28, 27, 27, 27, 27, 27, 26,  // 0xf0
    30};

struct Codes {
  std::array<std::uint32_t, kSymbols> code{};
  /// Per code length: the first code, the number of codes and the offset of their symbols.
  std::array<std::uint32_t, kMaxBits + 1> first{};
  std::array<std::uint32_t, kMaxBits + 1> count{};
  std::array<std::uint32_t, kMaxBits + 1> offset{};
  std::array<std::uint16_t, kSymbols> symbols{};
  std::uint32_t end = 0;
};

constexpr Codes make_codes() {
  Codes codes;
  std::uint32_t code = 0;
  std::uint32_t placed = 0;
  for (unsigned bits = 1; bits <= kMaxBits; ++bits) {
    code <<= 1;
    codes.first[bits] = code;
    codes.offset[bits] = placed;
    for (std::size_t symbol = 0; symbol < kSymbols; ++symbol) {
      if (kBits[symbol] != bits) continue;
      codes.code[symbol] = code++;
      codes.symbols[placed++] = static_cast<std::uint16_t>(symbol);
    }
    codes.count[bits] = code - codes.first[bits];
  }
  codes.end = code;
  return codes;
}

constexpr Codes kCodes = make_codes();
static_assert(kCodes.end == std::uint32_t{1} << kMaxBits, "the Huffman code must be complete");
static_assert(kCodes.code[kEndSymbol] == kCodes.end - 1, "padding must be a prefix of the EOS symbol");

struct Decoded {
  std::uint16_t symbol = 0;
  /// 0: the code is longer.
  std::uint8_t bits = 0;
};

constexpr std::array<Decoded, 1 << kLookupBits> make_lookup() {
  std::array<Decoded, 1 << kLookupBits> lookup{};
  for (std::size_t symbol = 0; symbol < kSymbols; ++symbol) {
    const unsigned bits = kBits[symbol];
    if (bits > kLookupBits) continue;
    const std::size_t first = std::size_t{kCodes.code[symbol]} << (kLookupBits - bits);
    for (std::size_t i = 0; i < std::size_t{1} << (kLookupBits - bits); ++i) {
      lookup[first + i] = {static_cast<std::uint16_t>(symbol), static_cast<std::uint8_t>(bits)};
    }
  }
  return lookup;
}

constexpr std::array<Decoded, 1 << kLookupBits> kLookup = make_lookup();

/// The symbol that the next kMaxBits bits begin with.
Decoded decode_one(std::uint32_t window) {
  const Decoded common = kLookup[window >> (kMaxBits - kLookupBits)];
  if (common.bits != 0) return common;
  for (unsigned bits = kLookupBits + 1; bits <= kMaxBits; ++bits) {
    const std::uint32_t place = (window >> (kMaxBits - bits)) - kCodes.first[bits];
    if (place < kCodes.count[bits]) {
      return {kCodes.symbols[kCodes.offset[bits] + place], static_cast<std::uint8_t>(bits)};
    }
  }
  return {kEndSymbol, kMaxBits};
}

}  // namespace

std::size_t huffman_size(std::string_view text) {
  std::size_t bits = 0;
  for (const char character : text) bits += kBits[static_cast<unsigned char>(character)];
  return (bits + 7) / 8;
}

void huffman_encode(std::string& out, std::string_view text) {
  std::uint64_t pending = 0;
  unsigned bits = 0;
  for (const char character : text) {
    const auto symbol = static_cast<unsigned char>(character);
    pending = pending << kBits[symbol] | kCodes.code[symbol];
    bits += kBits[symbol];
    for (; bits >= 8; bits -= 8) out.push_back(static_cast<char>(pending >> (bits - 8)));
  }
  if (bits > 0) out.push_back(static_cast<char>(pending << (8 - bits) | 0xffU >> bits));
}

bool huffman_decode(std::string& out, std::string_view code) {
  constexpr std::uint64_t kMask = (std::uint64_t{1} << kMaxBits) - 1;
  std::uint64_t pending = 0;
  unsigned bits = 0;
  std::size_t at = 0;
  for (;;) {
    for (; bits <= 56 && at < code.size(); bits += 8) pending = pending << 8 | static_cast<unsigned char>(code[at++]);
    // Pad past the last bit with ones.
    const std::uint64_t window =
        bits >= kMaxBits ? pending >> (bits - kMaxBits) : (pending << (kMaxBits - bits)) | (kMask >> bits);
    const Decoded next = decode_one(static_cast<std::uint32_t>(window & kMask));
    if (next.bits > bits) {
      const std::uint64_t ones = (std::uint64_t{1} << bits) - 1;
      return bits < 8 && (pending & ones) == ones;
    }
    if (next.symbol == kEndSymbol) return false;
    out.push_back(static_cast<char>(next.symbol));
    bits -= next.bits;
  }
}

}  // namespace skerry::http::internal
