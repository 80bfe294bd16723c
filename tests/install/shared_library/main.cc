// SPDX-License-Identifier: Apache-2.0
//
// One case per process, because the first exception of a program changes how the next ones travel.
#include <exception>
#include <mutex>
#include <stdexcept>
#include <string_view>
#include <system_error>

void library_throws();
bool library_catches(void (*function)());
void library_ends_thread();
std::error_code library_error();
std::string_view library_zlib();
extern "C" const char* zlibVersion();

namespace {

struct Guard {
  int& in_flight;
  ~Guard() { in_flight = std::uncaught_exceptions(); }
};

void program_throws() { throw std::runtime_error("from the program"); }

bool catches(void (*function)()) {
  int in_flight = 0;
  try {
    const Guard guard{in_flight};
    function();
  } catch (const std::runtime_error&) {
    return in_flight == 1;
  }
  return false;
}

bool passes(std::string_view name) {
  static std::once_flag once;
  if (name == "library_throws") return catches(library_throws);
  if (name == "program_throws") return library_catches(program_throws);
  if (name == "call_once_throws") return catches([] { std::call_once(once, program_throws); });
  if (name == "error_category") return library_error() == std::errc::io_error;
  if (name == "own_zlib") return library_zlib() == "own" && library_zlib() != zlibVersion();
  if (name != "library_ends_thread") return false;
  library_ends_thread();
  return true;
}

}  // namespace

int main(int argc, char** argv) { return argc == 2 && passes(argv[1]) && std::uncaught_exceptions() == 0 ? 0 : 1; }
