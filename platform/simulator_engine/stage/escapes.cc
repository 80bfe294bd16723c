// SPDX-License-Identifier: Apache-2.0
#define OPENSSL_SUPPRESS_DEPRECATED
#include "platform/simulator_engine/stage/escapes.h"

#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <openssl/rand.h>
#include <unistd.h>

#include <array>
#include <cstdarg>
#include <cstdlib>
#include <ctime>
#include <random>

#include "platform/simulator_engine/stage/stage.h"
#include "skerry/async/task_info.h"

namespace skerry::platform::simulator {
namespace {

constexpr int kMaxCallers = 5;
// No real process has it, so a signal for it reaches nobody.
constexpr pid_t kSimulatedPid = 1 << 30;

constexpr const char* kClockAdvice = "read a system clock; use steady_now() or system_now()";
constexpr const char* kSocketAdvice = "used the real network; use skerry/net or app.http_client()";
constexpr const char* kRandomAdvice = "used the system's randomness; use random_u64() of skerry/base/ids.h";
constexpr const char* kProcessAdvice = "started a process";

constinit bool has_own_variables = false;

std::mt19937_64& secure_random() {
  static std::mt19937_64 random;  // NOLINT(bugprone-random-generator-seed): each run seeds it
  return random;
}

int fill_randomly(unsigned char* out, int bytes) {
  std::generate_n(out, bytes, [] { return static_cast<unsigned char>(secure_random()()); });
  return 1;
}

std::string callers() {
  std::array<void*, 32> frames{};
  const int count = ::backtrace(frames.data(), frames.size());
  std::string text;
  for (int i = 0, shown = 0; i < count && shown < kMaxCallers; ++i) {
    const CodePlace place = TaskInfo{.spawned_at = frames.at(static_cast<std::size_t>(i))}.spawn_place();
    const bool is_noise = place.function.starts_with("std::_") || place.function.contains("backtrace");
    if (is_noise || place.file.ends_with("stage/escapes.cc")) continue;
    text += "\n  " + place.text();
    if (!place.function.starts_with("std::") && !place.function.starts_with("0x")) ++shown;
  }
  return text;
}

[[gnu::noinline]] void report_escape(std::string_view what) {
  const Node* node = Stage::current_node();
  if (node == nullptr || !Stage::current()->checks(Check::kNoEscape)) return;
  const Stage::Acting simulator(nullptr);
  Stage& stage = *Stage::current();
  // Reading the symbols takes longer than a whole run.
  stage.violate(Check::kNoEscape, fmt::format("{} {}{}", node->name, what, stage.is_telling() ? callers() : ""));
}

void report_write(const char* path) {
  if (Stage::current_node() == nullptr || std::string_view(path).starts_with("/dev/")) return;
  report_escape(fmt::format("changed the real file {}; use disk::PosixDisk in app.data_directory()", path));
}

void check_file(const char* path, bool writes) {
  if (writes) return report_write(path);
  const std::string_view name = path;
  if (name.starts_with("/dev/") && name.ends_with("random")) report_escape(kRandomAdvice);
}

void check_file_mode(const char* path, std::string_view mode) {
  check_file(path, mode.find_first_of("wa+") != std::string_view::npos);
}

int open_checked(const char* path, int flags, va_list rest) {
  check_file(path, (flags & O_ACCMODE) != O_RDONLY);
  const bool has_mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  return ::openat(AT_FDCWD, path, flags, has_mode ? va_arg(rest, mode_t) : 0);
}

}  // namespace

void give_nodes_own_variables() { has_own_variables = true; }

void seed_secure_randomness(std::uint64_t seed) {
  secure_random().seed(seed);
  static constexpr RAND_METHOD kMethod{.bytes = fill_randomly, .pseudorand = fill_randomly, .status = [] { return 1; }};
  RAND_set_rand_method(&kMethod);
}

// NOLINTBEGIN(bugprone-macro-parentheses)
// The label gives the function the C library's name without clashing with its declaration. After the check, the call
// goes to a sanitizer's replacement, or else to the C library.
#define SKERRY_GUARD(Return, name, parameters, arguments, check)                                 \
  [[gnu::weak]] Return intercepted_##name parameters asm("__interceptor_" #name);                \
  Return guarded_##name parameters asm(#name);                                                   \
  Return guarded_##name parameters {                                                             \
    check;                                                                                       \
    if (&intercepted_##name != nullptr) return intercepted_##name arguments;                     \
    static auto* const next = reinterpret_cast<Return(*) parameters>(::dlsym(RTLD_NEXT, #name)); \
    return next arguments;                                                                       \
  }
// NOLINTEND(bugprone-macro-parentheses)

SKERRY_GUARD(int, pthread_create,  // tidy: allow(thread) it only watches
             (void* thread, const void* settings, void* (*run)(void*), void* argument),
             (thread, settings, run, argument), report_escape("started a thread; use go() or blocking()"))
// Allocators read the coarse clocks.
SKERRY_GUARD(int, clock_gettime, (clockid_t clock, timespec* now), (clock, now),
             if (clock == CLOCK_REALTIME || clock == CLOCK_MONOTONIC) report_escape(kClockAdvice))
SKERRY_GUARD(int, gettimeofday, (void* now, void* zone), (now, zone), report_escape(kClockAdvice))
SKERRY_GUARD(time_t, time, (time_t* now), (now), report_escape(kClockAdvice))
SKERRY_GUARD(int, socket, (int family, int type, int protocol), (family, type, protocol), report_escape(kSocketAdvice))
SKERRY_GUARD(pid_t, fork, (), (), report_escape(kProcessAdvice))
SKERRY_GUARD(FILE*, popen, (const char* command, const char* mode), (command, mode), report_escape(kProcessAdvice))
SKERRY_GUARD(FILE*, fopen, (const char* path, const char* mode), (path, mode), check_file_mode(path, mode))
SKERRY_GUARD(FILE*, fopen64, (const char* path, const char* mode), (path, mode), check_file_mode(path, mode))
SKERRY_GUARD(int, mkdir, (const char* path, mode_t mode), (path, mode), report_write(path))
SKERRY_GUARD(int, remove, (const char* path), (path), report_write(path))
SKERRY_GUARD(int, unlink, (const char* path), (path), report_write(path))
SKERRY_GUARD(int, rmdir, (const char* path), (path), report_write(path))
SKERRY_GUARD(int, unlinkat, (int folder, const char* path, int flags), (folder, path, flags), report_write(path))
SKERRY_GUARD(int, rename, (const char* path, const char* to), (path, to), report_write(path))
SKERRY_GUARD(int, truncate, (const char* path, off_t size), (path, size), report_write(path))
SKERRY_GUARD(int, creat, (const char* path, mode_t mode), (path, mode), report_write(path))
SKERRY_GUARD(int, mkstemp, (char* path), (path), report_write(path))
SKERRY_GUARD(char*, mkdtemp, (char* path), (path), report_write(path))
SKERRY_GUARD(int, getentropy, (void* out, std::size_t bytes), (out, bytes), report_escape(kRandomAdvice))
SKERRY_GUARD(pid_t, getpid, (), (), if (Stage::current_node() != nullptr) return kSimulatedPid)
SKERRY_GUARD(ssize_t, getrandom, (unsigned char* out, std::size_t bytes, unsigned flags), (out, bytes, flags),
             if (Stage::current_node() != nullptr &&
                 fill_randomly(out, static_cast<int>(bytes)) == 1) return static_cast<ssize_t>(bytes))

// Before version 2.36, glibc has none to pass the call on to.
std::uint32_t guarded_arc4random() asm("arc4random");
std::uint32_t guarded_arc4random() {
  std::uint32_t value = 0;
  if (guarded_getentropy(&value, sizeof value) != 0) std::abort();
  return value;
}

// A debug build of skerry/async has its own guards for these.
#if !defined(SKERRY_DEBUG) || defined(SKERRY_SANITIZED)
constexpr const char* kSleepAdvice = "slept in real time; use co_await sleep()";
SKERRY_GUARD(int, nanosleep, (const timespec* span, timespec* left), (span, left), report_escape(kSleepAdvice))
SKERRY_GUARD(int, usleep, (useconds_t span), (span), report_escape(kSleepAdvice))
SKERRY_GUARD(unsigned, sleep, (unsigned seconds), (seconds), report_escape(kSleepAdvice))
SKERRY_GUARD(int, system, (const char* command), (command), report_escape(kProcessAdvice))
#endif

// It runs before the sanitizers and the allocator are ready, so it calls nothing outside a simulation.
char* guarded_getenv(const char* name) asm("getenv");
__attribute__((no_sanitize("address", "thread", "undefined"))) char* guarded_getenv(const char* name) {
  if (Node* node = has_own_variables ? Stage::current_node() : nullptr) {
    const auto own = node->environment.find(name);
    if (own != node->environment.end()) return own->second.data();
  }
  for (char** entry = environ; entry != nullptr && *entry != nullptr; ++entry) {
    std::size_t same = 0;
    while (name[same] != '\0' && name[same] == (*entry)[same]) ++same;
    if (name[same] == '\0' && (*entry)[same] == '=') return *entry + same + 1;
  }
  return nullptr;
}

int guarded_open(const char* path, int flags, ...) asm("open");
int guarded_open(const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const int descriptor = open_checked(path, flags, rest);
  va_end(rest);
  return descriptor;
}

[[gnu::alias("open")]] int guarded_open64(const char* path, int flags, ...) asm("open64");

// std::random_device may use an instruction of the processor, and may be linked statically; see CMakeLists.txt.
[[gnu::weak]] unsigned real_device_value(void* device) asm("__real__ZNSt13random_device9_M_getvalEv");
unsigned guarded_device_value(void* device) asm("__wrap__ZNSt13random_device9_M_getvalEv");
unsigned guarded_device_value(void* device) {
  report_escape(kRandomAdvice);
  return real_device_value(device);
}

}  // namespace skerry::platform::simulator
