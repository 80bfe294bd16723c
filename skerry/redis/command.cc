// SPDX-License-Identifier: Apache-2.0
#include "skerry/redis/command.h"

#include <algorithm>

namespace skerry::redis {
namespace {

// A marker, up to 20 digits and a line end.
constexpr std::size_t kMaxFrameHeaderBytes = 23;
constexpr std::string_view kLineEnd = "\r\n";

void append_frame(std::string& out, char marker, std::size_t length, std::string_view body, std::string_view trailer) {
  const std::size_t start = out.size();
  out.resize_and_overwrite(start + kMaxFrameHeaderBytes + body.size() + trailer.size(), [&](char* data, std::size_t) {
    data[start] = marker;
    char* end = std::to_chars(data + start + 1, data + start + kMaxFrameHeaderBytes, length).ptr;
    end = std::ranges::copy(kLineEnd, end).out;
    end = std::ranges::copy(body, end).out;
    return static_cast<std::size_t>(std::ranges::copy(trailer, end).out - data);
  });
}

}  // namespace

void Command::append(std::string_view word) {
  append_frame(encoded_, '$', word.size(), word, kLineEnd);
  ++size_;
}

void Command::write_to(std::string& out) const { append_frame(out, '*', size_, encoded_, ""); }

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
