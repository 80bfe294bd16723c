// SPDX-License-Identifier: Apache-2.0
//
// The command line and output format shared by the Skerry and grpc++ benchmark clients.
//
//   PROGRAM calls PORT CALLS AT_ONCE     "RATE req/s, COUNT failed"
//   PROGRAM memory PORT COUNT            "SIZE bytes per channel, SIZE bytes per stream"
#pragma once

#include <fmt/format.h>
#include <unistd.h>

#include <chrono>
#include <exception>
#include <fstream>
#include <string>

namespace skerry::bench {

struct ClientMemory {
  double per_channel = 0;
  double per_stream = 0;
};

/// The memory that this process has resident.
inline double resident_bytes() {
  long size = 0;
  long resident = 0;
  std::ifstream("/proc/self/statm") >> size >> resident;
  return static_cast<double>(resident) * static_cast<double>(::sysconf(_SC_PAGESIZE));
}

/// `make_calls(target, calls, at_once)` gives how many failed; `measure_memory(target, count)` a ClientMemory. Gives
/// main's exit code.
template <class MakeCalls, class MeasureMemory>
int run_client(int argc, char** argv, MakeCalls make_calls, MeasureMemory measure_memory) {
  try {
    const std::string what = argc > 3 ? argv[1] : "";
    const std::string target = argc > 3 ? std::string("127.0.0.1:") + argv[2] : "";
    if (what == "calls" && argc == 5) {
      const long calls = std::stol(argv[3]);
      const auto start = std::chrono::steady_clock::now();
      const long failed = make_calls(target, calls, std::stoi(argv[4]));
      const std::chrono::duration<double> seconds = std::chrono::steady_clock::now() - start;
      fmt::print("{:.0f} req/s, {} failed\n", static_cast<double>(calls) / seconds.count(), failed);
      return 0;
    }
    if (what == "memory" && argc == 4) {
      const ClientMemory memory = measure_memory(target, std::stoi(argv[3]));
      fmt::print("{:.0f} bytes per channel, {:.0f} bytes per stream\n", memory.per_channel, memory.per_stream);
      return 0;
    }
    fmt::print(stderr, "usage: {0} calls PORT CALLS AT_ONCE, or {0} memory PORT COUNT\n", argv[0]);
    return 2;
  } catch (const std::exception& error) {
    fmt::print(stderr, "{}: {}\n", argv[0], error.what());
    return 1;
  }
}

}  // namespace skerry::bench
