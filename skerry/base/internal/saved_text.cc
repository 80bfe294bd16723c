// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/saved_text.h"

#include <boost/locale/encoding_utf.hpp>

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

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

// `bytes` begin with a byte order mark. Unlike iconv, Boost needs no module of glibc, which a container image may lack.
template <class Unit>
Result<std::string> wide_to_utf8(std::string_view bytes) {
  const Error malformed =
      Error::invalid_argument("the text is truncated or malformed UTF-{}; save it as UTF-8", sizeof(Unit) * 8);
  if (bytes.size() % sizeof(Unit) != 0) return fail(malformed);
  std::basic_string<Unit> units(bytes.size() / sizeof(Unit), 0);
  std::memcpy(units.data(), bytes.data(), bytes.size());
  if (units.front() != 0xFEFF) std::ranges::transform(units, units.begin(), std::byteswap<Unit>);
  try {
    return boost::locale::conv::utf_to_utf<char>(units, boost::locale::conv::stop);
  } catch (const boost::locale::conv::conversion_error&) {
    return fail(malformed);
  }
}

Result<std::string> any_to_utf8(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xFF\xFE\0\0"sv) || bytes.starts_with("\0\0\xFE\xFF"sv)) return wide_to_utf8<char32_t>(bytes);
  if (bytes.starts_with("\xFF\xFE") || bytes.starts_with("\xFE\xFF")) return wide_to_utf8<char16_t>(bytes);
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
  if (utf8->contains('\0')) {
    return fail(Error::invalid_argument(
        "the text has NUL bytes: it is binary, or UTF-16 without a byte order mark; save it as UTF-8"));
  }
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
