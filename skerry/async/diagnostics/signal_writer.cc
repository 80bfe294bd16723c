// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/diagnostics/signal_writer.h"

#include <unistd.h>

#include <cerrno>

namespace skerry::internal {

void SignalWriter::write(std::string_view text) noexcept {
  for (const char c : text) {
    if (size_ == buffer_.size()) flush();
    buffer_[size_++] = c;
  }
}

void SignalWriter::write_number(std::uint64_t number, unsigned base) noexcept {
  std::array<char, 64> digits;
  std::size_t first = digits.size();
  do {
    digits[--first] = "0123456789abcdef"[number % base];
    number /= base;
  } while (number != 0);
  write({digits.data() + first, digits.size() - first});
}

void SignalWriter::write_address(const void* address) noexcept {
  write("0x");
  write_number(reinterpret_cast<std::uintptr_t>(address), 16);
}

void SignalWriter::flush() noexcept {
  std::size_t written = 0;
  while (written < size_) {
    const ssize_t count = ::write(descriptor_, buffer_.data() + written, size_ - written);
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) break;
    written += static_cast<std::size_t>(count);
  }
  size_ = 0;
}

}  // namespace skerry::internal
