// SPDX-License-Identifier: Apache-2.0
//
// What code that was compiled on Debian 12 uses, and glibc 2.28 lacks. With it, that code links against glibc 2.28.
// Where the running glibc has a better version of a function, that one is called.
#include <dlfcn.h>
#include <link.h>
#include <pthread.h>
#include <sys/random.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <span>

// NOLINTBEGIN(bugprone-reserved-identifier,readability-*,performance-no-int-to-ptr): glibc's interface
namespace {

// Looked up at the start, because a signal handler may unwind the stack.
const auto kOwnFindObject = reinterpret_cast<decltype(&_dl_find_object)>(::dlsym(RTLD_NEXT, "_dl_find_object"));
const auto kOwnClockWait =
    reinterpret_cast<decltype(&pthread_cond_clockwait)>(::dlsym(RTLD_NEXT, "pthread_cond_clockwait"));

struct Search {
  std::uintptr_t address;
  std::uintptr_t unwind_table;
};

int holds_address(dl_phdr_info* object, std::size_t, void* data) {
  auto& search = *static_cast<Search*>(data);
  int holds = 0;
  search.unwind_table = 0;
  for (const auto& segment : std::span(object->dlpi_phdr, object->dlpi_phnum)) {
    const std::uintptr_t start = object->dlpi_addr + segment.p_vaddr;
    if (segment.p_type == PT_LOAD && search.address - start < segment.p_memsz) holds = 1;
    if (segment.p_type == PT_GNU_EH_FRAME) search.unwind_table = start;
  }
  return holds;
}

}  // namespace

extern "C" {

// Zero is always correct: it means that there may be other threads.
char __libc_single_threaded = 0;

// The only caller is libgcc's unwinder, which reads only this member.
int _dl_find_object(void* address, dl_find_object* result) noexcept {
  if (kOwnFindObject != nullptr) return kOwnFindObject(address, result);
  Search search{.address = reinterpret_cast<std::uintptr_t>(address), .unwind_table = 0};
  if (::dl_iterate_phdr(holds_address, &search) == 0) return -1;
  *result = {};
  result->dlfo_eh_frame = reinterpret_cast<void*>(search.unwind_table);
  return 0;
}

// The only caller is std::condition_variable, whose own clock is the real-time one.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock, const timespec* until) {
  if (kOwnClockWait != nullptr) return kOwnClockWait(condition, mutex, clock, until);
  constexpr long kSecond = 1'000'000'000;
  timespec now{};
  timespec end{};
  ::clock_gettime(clock, &now);
  ::clock_gettime(CLOCK_REALTIME, &end);
  const long nanoseconds = kSecond + end.tv_nsec + until->tv_nsec - now.tv_nsec;
  end.tv_sec += until->tv_sec - now.tv_sec - 1 + (nanoseconds / kSecond);
  end.tv_nsec = nanoseconds % kSecond;
  return ::pthread_cond_timedwait(condition, mutex, &end);
}

void arc4random_buf(void* buffer, std::size_t size) noexcept {
  for (std::size_t filled = 0; filled < size;) {
    const ssize_t count = ::getrandom(static_cast<char*>(buffer) + filled, size - filled, 0);
    if (count < 0 && errno != EINTR) {
      std::perror("getrandom");
      std::abort();
    }
    if (count > 0) filled += static_cast<std::size_t>(count);
  }
}

// Weak, because a simulation has its own.
[[gnu::weak]] std::uint32_t arc4random() noexcept {
  std::uint32_t value = 0;
  arc4random_buf(&value, sizeof value);
  return value;
}

}  // extern "C"
// NOLINTEND(bugprone-reserved-identifier,readability-*,performance-no-int-to-ptr)
