// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/diagnostics/thread_watch.h"

#include <fmt/format.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/async/internal/safe_memory.h"
#include "skerry/base/internal/number.h"
#include "skerry/base/internal/old_glibc.h"
#include "skerry/base/internal/read_file.h"

namespace skerry::internal {
namespace {

// How far to follow holders that wait for a further lock.
constexpr int kMaxLockChain = 4;
constexpr std::size_t kMaxPossibleHolders = 256;
// The value on which a thread waits for a mutex of glibc.
constexpr std::uint64_t kContendedMutex = 2;

// Empty if the file cannot be read.
std::string read_thread_file(pid_t thread, std::string_view name) {
  return read_status_file(fmt::format("/proc/self/task/{}/{}", thread, name));
}

// As opposed to running, waiting for a processor or being stopped. Nullopt if the process has no such thread.
std::optional<bool> sleeps_in_kernel(pid_t thread) {
  // "id (name) state ...", with a name of at most 15 bytes.
  const std::string line = read_thread_file(thread, "stat");
  if (line.empty()) return std::nullopt;
  const std::string_view state = std::string_view(line).substr(line.rfind(')') + 1);
  return state.starts_with(" S") || state.starts_with(" D");
}

// Returns the thread for which a sleeping one waits, 0 if that is unknown, and nullopt if it waits for no thread.
std::optional<pid_t> awaited_thread(pid_t thread) {
  // The number of the system call, and its arguments: the address, the operation and the expected value.
  std::string line = read_thread_file(thread, "syscall");
  if (line.starts_with("running")) return 0;
  std::array<std::uint64_t, 4> call{};
  char* rest = line.data();
  for (std::uint64_t& number : call) number = std::strtoull(rest, &rest, 0);
  if (call[0] != SYS_futex) return std::nullopt;
  // A join waits for the thread's id to be cleared.
  const pid_t other = call[3] == kContendedMutex ? SafeMemory().read<pthread_mutex_t>(call[1]).__data.__owner
                                                 : static_cast<pid_t>(call[3]);
  return other != thread && sleeps_in_kernel(other).has_value() ? other : 0;
}

std::vector<pid_t> other_runnable_threads() {
  std::vector<pid_t> threads;
  std::error_code error;
  std::filesystem::directory_iterator entry("/proc/self/task", error);
  for (std::size_t i = 0; !error && entry != decltype(entry)() && i < kMaxPossibleHolders;
       entry.increment(error), ++i) {
    const pid_t thread = parse_number<pid_t>(entry->path().filename().native()).value_or(0);
    if (thread != kernel_thread_id() && !sleeps_in_kernel(thread).value_or(true)) threads.push_back(thread);
  }
  return threads;
}

// The threads that could run, and that the sleeping one may be waiting for.
std::vector<pid_t> runnable_holders(pid_t thread) {
  for (int i = 0; i < kMaxLockChain; ++i) {
    const std::optional<pid_t> holder = awaited_thread(thread);
    if (!holder) break;
    if (*holder == 0) return other_runnable_threads();
    if (!sleeps_in_kernel(*holder).value_or(true)) return {*holder};
    thread = *holder;
  }
  return {};
}

// What pthread_getcpuclockid returns, for a thread of which only the kernel's id is known.
clockid_t processor_clock_of(pid_t thread) {
  return static_cast<clockid_t>((~static_cast<unsigned>(thread) << 3U) | 6U);
}

}  // namespace

std::chrono::nanoseconds read_clock(clockid_t clock) {
  timespec time{};
  ::clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

ThreadWatch::Progress ThreadWatch::look(pid_t thread, std::chrono::nanoseconds computed) {
  const auto before = std::exchange(holders_, {});
  if (!sleeps_in_kernel(thread).value_or(true)) return {.computed = computed};
  auto least = std::chrono::nanoseconds::max();
  for (const pid_t holder : runnable_holders(thread)) {
    const auto now = holders_[holder] = read_clock(processor_clock_of(holder));
    const auto known = before.find(holder);
    least = std::min(least, now - (known != before.end() ? std::min(known->second, now) : now));
  }
  if (holders_.empty()) return {.is_blocked = true};
  return {.computed = least, .waits_for_thread = true};
}

}  // namespace skerry::internal
