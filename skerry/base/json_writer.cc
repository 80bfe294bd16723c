// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/json_writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "skerry/base/json/plain_bytes.h"

namespace skerry {
namespace {

// Holds the usual small object.
constexpr std::size_t kFirstBufferBytes = 240;

// The last word may overlap the one before it. Precondition: the text has at least the size of a Word.
template <class Word>
bool copy_plain_words(std::string_view text, char* out) {
  for (std::size_t at = 0;; at += sizeof(Word)) {
    at = std::min(at, text.size() - sizeof(Word));
    Word word = 0;
    std::memcpy(&word, text.data() + at, sizeof word);
    if (!internal::are_plain_json(word)) return false;
    std::memcpy(out + at, &word, sizeof word);
    if (at + sizeof word == text.size()) return true;
  }
}

// Returns false, with part of the text copied, if a byte needs a closer look.
bool copy_if_plain(std::string_view text, char* out) {
  if (text.size() >= sizeof(std::uint64_t)) return copy_plain_words<std::uint64_t>(text, out);
  if (text.size() >= sizeof(std::uint32_t)) return copy_plain_words<std::uint32_t>(text, out);
  for (const char c : text) {
    if (!internal::is_plain_json(static_cast<unsigned char>(c))) return false;
    *out++ = c;
  }
  return true;
}

}  // namespace

char* JsonWriter::room_for(std::size_t bytes) {
  if (buffer_.size() < size_ + bytes) [[unlikely]]
    grow(bytes);
  return buffer_.data() + size_;
}

[[gnu::noinline]] void JsonWriter::grow(std::size_t bytes) {
  const std::size_t wanted = std::max({size_ + bytes, buffer_.capacity(), kFirstBufferBytes});
  buffer_.resize(std::min(size_, buffer_.size()));
  buffer_.reserve(wanted);
  buffer_.resize_and_overwrite(buffer_.capacity(), [](char*, std::size_t size) { return size; });
}

// The last character written determines whether a comma is needed: outside strings, these characters only precede a
// first value or key, and a string ends with a quote.
char* JsonWriter::begin_item(std::size_t bytes) {
  char* at = room_for(bytes + 1);
  if (size_ > 0 && at[-1] != '{' && at[-1] != '[' && at[-1] != ':') *at++ = ',';
  return at;
}

char* JsonWriter::write_string(std::string_view text) {
  char* const at = begin_item(text.size() + 3);
  if (copy_if_plain(text, at + 1)) [[likely]] {
    at[0] = at[text.size() + 1] = '"';
    return at + text.size() + 2;
  }
  end_item(at);
  buffer_.resize(size_);
  append_json_string(buffer_, text, broken_);
  size_ = buffer_.size();
  return room_for(1);
}

JsonWriter& JsonWriter::open(char bracket) {
  char* const at = begin_item(1);
  *at = bracket;
  return end_item(at + 1);
}

JsonWriter& JsonWriter::close(char bracket) {
  *room_for(1) = bracket;
  ++size_;
  return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
  char* const at = write_string(name);
  *at = ':';
  return end_item(at + 1);
}

JsonWriter& JsonWriter::value(std::string_view text) { return end_item(write_string(text)); }

JsonWriter& JsonWriter::value(double number) {
  if (!std::isfinite(number)) return value(std::string_view(fmt::format("{}", number)));
  return raw(fmt::format("{}", number));
}

JsonWriter& JsonWriter::raw(std::string_view json) {
  return end_item(std::ranges::copy(json, begin_item(json.size())).out);
}

}  // namespace skerry
