// SPDX-License-Identifier: Apache-2.0
#include "examples/search/embed/tokenizer.h"

#include <utf8proc.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <stdexcept>
#include <utility>

namespace search {
namespace {

constexpr std::ptrdiff_t kMaxWordCharacters = 100;
constexpr int kReplacementCharacter = 0xFFFD;

/// Punctuation and Chinese characters are words of their own.
bool stands_alone(int c) {
  constexpr std::array<std::pair<int, int>, 6> kChinese{{{0x3400, 0x4DBF},
                                                         {0x4E00, 0x9FFF},
                                                         {0xF900, 0xFAFF},
                                                         {0x20000, 0x2A6DF},
                                                         {0x2A700, 0x2CEAF},
                                                         {0x2F800, 0x2FA1F}}};
  if (c < 128) return std::ispunct(c) != 0;
  return utf8proc_category_string(c)[0] == 'P' ||
         std::ranges::any_of(kChinese, [c](auto range) { return c >= range.first && c <= range.second; });
}

/// Adds a decomposed character in lower case, unless it is an accent or a control character.
void add_character(int c, std::vector<std::string>& words) {
  const std::string_view category = utf8proc_category_string(c);
  if (category[0] == 'Z' || c == '\t' || c == '\n' || c == '\r') {
    words.emplace_back();
    return;
  }
  if ((category[0] == 'C' && category != "Cn") || category == "Mn" || c == kReplacementCharacter) return;
  if (stands_alone(c)) words.emplace_back();
  std::array<utf8proc_uint8_t, 4> bytes{};
  words.back().append(bytes.begin(), bytes.begin() + utf8proc_encode_char(utf8proc_tolower(c), bytes.data()));
  if (stands_alone(c)) words.emplace_back();
}

/// Some may be empty.
std::vector<std::string> words_of(std::string_view text) {
  std::vector<std::string> words(1);
  while (!text.empty()) {
    int c = 0;
    const auto size = utf8proc_iterate(reinterpret_cast<const utf8proc_uint8_t*>(text.data()), std::ssize(text), &c);
    text.remove_prefix(size > 0 ? size : 1);
    if (size <= 0) continue;
    std::array<int, 8> parts{};
    const auto count = utf8proc_decompose_char(c, parts.data(), parts.size(), UTF8PROC_DECOMPOSE, nullptr);
    for (int i = 0; i < count; ++i) add_character(parts.at(i), words);
  }
  return words;
}

}  // namespace

Tokenizer::Tokenizer(std::istream&& vocabulary) {
  std::int64_t id = 0;
  for (std::string token; std::getline(vocabulary, token); ++id) ids_[token.substr(0, token.find('\r'))] = id;
  if (!ids_.contains("[CLS]") || !ids_.contains("[SEP]") || !ids_.contains("[UNK]"))
    throw std::runtime_error("vocab.txt is missing, or is not BERT's");  // tidy: allow(throw) as existing code does
}

std::vector<std::int64_t> Tokenizer::encode(std::string_view text, std::size_t limit) const {
  std::vector<std::int64_t> out{ids_.at("[CLS]")};
  for (const std::string& word : words_of(text)) {
    if (out.size() < limit) add_word(word, out);
  }
  out.resize(std::min(out.size(), limit - 1));
  out.push_back(ids_.at("[SEP]"));
  return out;
}

// Takes the longest known piece again and again. If a rest has none, the whole word is unknown.
void Tokenizer::add_word(const std::string& word, std::vector<std::int64_t>& out) const {
  const std::size_t before = out.size();
  const bool is_too_long = std::ranges::count_if(word, [](char c) { return (c & 0xC0) != 0x80; }) > kMaxWordCharacters;
  std::size_t start = 0;
  for (std::size_t end = word.size(); end > start && !is_too_long;) {
    const auto piece = ids_.find((start > 0 ? "##" : "") + word.substr(start, end - start));
    if (piece == ids_.end()) {
      --end;
    } else {
      out.push_back(piece->second);
      start = std::exchange(end, word.size());
    }
  }
  if (start == word.size()) return;
  out.resize(before);
  out.push_back(ids_.at("[UNK]"));
}

}  // namespace search
