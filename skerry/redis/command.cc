// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/command.h"

#include <bit>

namespace skerry::redis {
namespace {

// A marker, up to 20 digits and a line end.
constexpr std::size_t kMaxFrameHeaderBytes = 23;
constexpr std::size_t kMaxRoundedBytes = 4096;
constexpr std::string_view kLineEnd = "\r\n";

// Appends the marker, the length, a line end and the body. A word ends with another line end.
template <bool kIsWord, class String>
void append_frame(String& out, std::size_t length, std::string_view body) {
  const std::size_t start = out.size();
  out.resize_and_overwrite(start + kMaxFrameHeaderBytes + body.size() + kLineEnd.size(), [&](char* data, std::size_t) {
    char* end = data + start;
    *end++ = kIsWord ? '$' : '*';
    if (length < 10) {
      *end++ = static_cast<char>('0' + length);
    } else {
      end = std::to_chars(end, data + start + kMaxFrameHeaderBytes, length).ptr;
    }
    end += kLineEnd.copy(end, kLineEnd.size());
    end += body.copy(end, body.size());
    if constexpr (kIsWord) end += kLineEnd.copy(end, kLineEnd.size());
    return static_cast<std::size_t>(end - data);
  });
}

}  // namespace

// The allocator keeps freed blocks of each size, so it gets few sizes.
void Command::reserve(std::size_t bytes) {
  encoded_.reserve(bytes < kMaxRoundedBytes ? std::bit_ceil(bytes + 1) - 1 : bytes);
}

void Command::append(std::string_view word) {
  append_frame<true>(encoded_, word.size(), word);
  ++size_;
}

void Command::write_to(std::string& out) const { append_frame<false>(out, size_, encoded_); }

std::string_view Command::operator[](std::size_t index) const {
  const char* const end = encoded_.data() + encoded_.size();
  for (const char* at = encoded_.data(); at != end; --index) {
    std::size_t length = 0;
    at = std::from_chars(at + 1, end, length).ptr + kLineEnd.size();
    if (index == 0) return {at, length};
    at += length + kLineEnd.size();
  }
  return {};
}

}  // namespace skerry::redis
