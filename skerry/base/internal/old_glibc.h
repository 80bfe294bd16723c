// SPDX-License-Identifier: Apache-2.0
//
// Replacements for functions that glibc 2.28 does not have.
#pragma once

#include <sys/syscall.h>
#include <unistd.h>

#include <cstring>
#include <string>

namespace skerry::internal {

/// As gettid(2). Safe in a signal handler.
inline pid_t kernel_thread_id() noexcept { return static_cast<pid_t>(::syscall(SYS_gettid)); }

/// "Terminated" for SIGTERM.
inline std::string signal_description(int signal) {
  return ::strsignal(signal);  // NOLINT(concurrency-mt-unsafe): glibc keeps the text per thread
}

}  // namespace skerry::internal
