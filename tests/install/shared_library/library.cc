// SPDX-License-Identifier: Apache-2.0
#include <pthread.h>

#include <stdexcept>
#include <string>
#include <string_view>
#include <system_error>

void library_throws() { throw std::runtime_error("from the library"); }

bool library_catches(void (*function)()) {
  try {
    function();
  } catch (const std::runtime_error&) {
    return true;
  }
  return false;
}

void library_ends_thread() {
  const auto body = [](void*) -> void* {
    std::string needs_unwinding(100, 'x');
    ::pthread_exit(needs_unwinding.data());
  };
  pthread_t thread{};
  ::pthread_create(&thread, nullptr, body, nullptr);
  ::pthread_join(thread, nullptr);
}

std::error_code library_error() { return std::make_error_code(std::errc::io_error); }

extern "C" const char* zlibVersion() { return "own"; }

// Through the dynamic linker, as a call into another shared library would go.
std::string_view library_zlib() {
  const char* (*volatile const version)() = zlibVersion;
  return version();
}
