// SPDX-License-Identifier: Apache-2.0
//
// A real server preloads this library, and then takes its time and its random bytes from the simulator. It is linked
// without any other library, so that it loads into any server.
#include <dlfcn.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <unistd.h>

#include <cstdio>
#include <cstring>

#include "platform/simulator_engine/servers/shared_clock.h"

namespace skerry::platform::simulator {
namespace {

constexpr std::int64_t kMicrosecondsPerSecond = 1'000'000;

const volatile SharedClock& shared_clock() {
  static constinit const void* memory = nullptr;
  if (memory == nullptr)
    memory = ::mmap(nullptr, sizeof(SharedClock), PROT_READ, MAP_SHARED, kSharedClockDescriptor, 0);
  return *static_cast<const volatile SharedClock*>(memory);
}

// Before the server may close the descriptor.
[[gnu::constructor]] void map_shared_clock() { shared_clock(); }

// SplitMix64. It starts anew with each seed and in each process, whatever they have drawn before.
std::uint64_t next_random() {
  static constinit std::uint64_t seed = 0;
  static constinit std::uint64_t state = 0;
  static constinit pid_t process = 0;
  if (seed != shared_clock().seed || process != ::getpid()) {
    state = seed = shared_clock().seed;
    process = ::getpid();
  }
  std::uint64_t bits = state += 0x9e3779b97f4a7c15;
  bits = (bits ^ (bits >> 30U)) * 0xbf58476d1ce4e5b9;
  bits = (bits ^ (bits >> 27U)) * 0x94d049bb133111eb;
  return bits ^ (bits >> 31U);
}

FILE* open_with(const char* function, const char* path, const char* mode) {
  auto* const next = reinterpret_cast<FILE* (*)(const char*, const char*)>(::dlsym(RTLD_NEXT, function));
  // Redis seeds its hash tables, and so the order of their elements, from there.
  return next(std::strcmp(path, "/dev/urandom") == 0 ? "/dev/zero" : path, mode);
}

}  // namespace

// The labels give the functions the names of those that they replace.
#pragma GCC visibility push(default)

int shim_gettimeofday(timeval* now, void* zone) asm("gettimeofday");
int shim_gettimeofday(timeval* now, void*) {
  const std::int64_t time = shared_clock().now_us;
  *now = {.tv_sec = time / kMicrosecondsPerSecond, .tv_usec = time % kMicrosecondsPerSecond};
  return 0;
}

// The simulator sends the alarms.
int shim_setitimer(int which, const void* next, void* old) asm("setitimer");
int shim_setitimer(int, const void*, void*) { return 0; }

int shim_random_bytes(unsigned char* out, int bytes) asm("RAND_bytes");
int shim_random_bytes(unsigned char* out, int bytes) {
  for (int i = 0; i < bytes; ++i) out[i] = static_cast<unsigned char>(next_random());
  return 1;
}

FILE* shim_fopen(const char* path, const char* mode) asm("fopen");
FILE* shim_fopen(const char* path, const char* mode) { return open_with("fopen", path, mode); }
FILE* shim_fopen64(const char* path, const char* mode) asm("fopen64");
FILE* shim_fopen64(const char* path, const char* mode) { return open_with("fopen64", path, mode); }

#pragma GCC visibility pop

}  // namespace skerry::platform::simulator
