// SPDX-License-Identifier: Apache-2.0
//
// Standard output and standard error may be closed or on a full disk. fmt::print throws in that case, which aborts the
// program and hides its exit code; print_to does not.
//
//   reserve_standard_descriptors();  // first in main
//   print_to(stderr, "cannot read {}\n", path);
#pragma once

#include <fcntl.h>
#include <fmt/core.h>
#include <unistd.h>

#include <cstdio>
#include <string>
#include <utility>

namespace skerry {

/// Formats, writes and flushes. Returns false if the text could not be written. Thread-safe.
template <class... Args>
bool print_to(std::FILE* stream, fmt::format_string<Args...> format, Args&&... args) {
  const std::string text = fmt::format(format, std::forward<Args>(args)...);
  const bool written = std::fwrite(text.data(), 1, text.size(), stream) == text.size();
  return std::fflush(stream) == 0 && written;
}

/// Opens /dev/null on each of the descriptors 0 to 2 that is closed. Otherwise the next file or socket would get that
/// number and receive the program's output. Call it before opening anything and before starting threads.
inline void reserve_standard_descriptors() {
  for (int descriptor = STDIN_FILENO; descriptor <= STDERR_FILENO; ++descriptor) {
    // open returns the lowest free descriptor. No O_CLOEXEC: child processes need the same protection.
    if (::fcntl(descriptor, F_GETFD) < 0) (void)::open("/dev/null", O_RDWR);
  }
}

}  // namespace skerry
