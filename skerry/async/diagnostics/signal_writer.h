// SPDX-License-Identifier: Apache-2.0
//
// Writes text to a file descriptor from a signal handler, using a fixed buffer and write(2), without heap allocation.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace skerry::internal {

class SignalWriter {
 public:
  explicit SignalWriter(int descriptor) : descriptor_(descriptor) {}
  ~SignalWriter() { flush(); }
  SignalWriter(const SignalWriter&) = delete;
  SignalWriter& operator=(const SignalWriter&) = delete;

  void write(std::string_view text) noexcept;
  void write_number(std::uint64_t number, unsigned base = 10) noexcept;
  void write_address(const void* address) noexcept;
  /// Writes the buffer; bytes that the descriptor does not accept are dropped.
  void flush() noexcept;

 private:
  const int descriptor_;
  std::size_t size_ = 0;
  std::array<char, 1024> buffer_;
};

}  // namespace skerry::internal
