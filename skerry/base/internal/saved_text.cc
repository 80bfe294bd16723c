// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/saved_text.h"

#include <array>
#include <cstddef>
#include <cstdint>

namespace skerry {
namespace {

constexpr auto kLookalikes = std::to_array<Lookalike>({
    {"\u00A0", " ", "a no-break space (U+00A0)"},    {"\u2002", " ", "a wide space (U+2002)"},
    {"\u2003", " ", "a wide space (U+2003)"},        {"\u2007", " ", "a no-break space (U+2007)"},
    {"\u2009", " ", "a thin space (U+2009)"},        {"\u202F", " ", "a no-break space (U+202F)"},
    {"\u3000", " ", "a full-width space (U+3000)"},  {"\u200B", "", "a zero-width space (U+200B)"},
    {"\u200E", "", "a direction mark (U+200E)"},     {"\u2060", "", "a word joiner (U+2060)"},
    {"\uFEFF", "", "a byte order mark (U+FEFF)"},    {"\u2018", "'", "a smart quote (U+2018)"},
    {"\u2019", "'", "a smart quote (U+2019)"},       {"\u201C", "\"", "a smart quote (U+201C)"},
    {"\u201D", "\"", "a smart quote (U+201D)"},      {"\u201E", "\"", "a smart quote (U+201E)"},
    {"\u2013", "-", "a typographic dash (U+2013)"},  {"\u2014", "-", "a typographic dash (U+2014)"},
    {"\u2212", "-", "a typographic minus (U+2212)"}, {"\uFF0C", ",", "a full-width comma (U+FF0C)"},
    {"\uFF1A", ":", "a full-width colon (U+FF1A)"},
});

struct WideEncoding {
  std::size_t unit_bytes;
  bool big_endian;

  /// Removes one code unit from the front of `bytes`.
  std::optional<std::uint32_t> take(std::string_view& bytes) const {
    if (bytes.size() < unit_bytes) return std::nullopt;
    std::uint32_t unit = 0;
    for (std::size_t i = 0; i < unit_bytes; ++i) {
      unit = unit << 8 | static_cast<unsigned char>(bytes[big_endian ? i : unit_bytes - 1 - i]);
    }
    bytes.remove_prefix(unit_bytes);
    return unit;
  }
};

void append_code_point(std::string& out, std::uint32_t point) {
  constexpr std::array<std::uint32_t, 4> kLeadBits{0x00, 0xC0, 0xE0, 0xF0};
  std::size_t following = 0;
  for (const std::uint32_t limit : {0x80U, 0x800U, 0x10000U}) following += point >= limit ? 1 : 0;
  out.push_back(static_cast<char>(kLeadBits[following] | point >> (6 * following)));
  while (following-- > 0) out.push_back(static_cast<char>(0x80 | (point >> (6 * following) & 0x3F)));
}

Result<std::string> wide_to_utf8(std::string_view bytes, WideEncoding encoding) {
  std::string text;
  while (!bytes.empty()) {
    std::optional<std::uint32_t> point = encoding.take(bytes);
    if (point && *point >= 0xD800 && *point < 0xDC00) {
      const std::uint32_t low = encoding.take(bytes).value_or(0);
      if (low >= 0xDC00 && low < 0xE000) point = 0x10000 + ((*point - 0xD800) << 10) + (low - 0xDC00);
    }
    if (!point || (*point >= 0xD800 && *point < 0xE000) || *point > 0x10FFFF) {
      return fail(Error::invalid_argument("the text is truncated or malformed UTF-{}; save it as UTF-8",
                                          encoding.unit_bytes * 8));
    }
    append_code_point(text, *point);
  }
  return text;
}

Result<std::string> any_to_utf8(std::string_view bytes) {
  constexpr std::array<WideEncoding, 4> kEncodings{{{4, false}, {4, true}, {2, false}, {2, true}}};
  for (const WideEncoding encoding : kEncodings) {
    std::string_view start = bytes;
    const std::uint32_t first = encoding.take(start).value_or(0);
    if (first == 0xFEFF || (first > 0 && first < 0x80)) return wide_to_utf8(bytes, encoding);
  }
  return std::string(bytes);
}

}  // namespace

std::string_view without_bom(std::string_view text) {
  constexpr std::string_view kBom = "\uFEFF";
  while (text.starts_with(kBom)) text.remove_prefix(kBom.size());
  return text;
}

Result<std::string> decode_saved_text(std::string_view bytes) {
  Result<std::string> utf8 = any_to_utf8(bytes);
  if (!utf8) return utf8;
  std::string text;
  text.reserve(utf8->size());
  char previous = 0;
  for (const char character : without_bom(*utf8)) {
    if (character != '\n' || previous != '\r') text.push_back(character == '\r' ? '\n' : character);
    previous = character;
  }
  return text;
}

std::string Lookalike::advice() const {
  if (ascii.empty()) return fmt::format("{}: delete it", name);
  return fmt::format("{}: replace it with a plain {}", name, ascii == " " ? "space" : ascii);
}

std::optional<Lookalike> leading_lookalike(std::string_view text) {
  if (text.empty() || static_cast<unsigned char>(text.front()) < 0x80) return std::nullopt;
  for (const Lookalike& lookalike : kLookalikes) {
    if (text.starts_with(lookalike.bytes)) return lookalike;
  }
  return std::nullopt;
}

}  // namespace skerry
