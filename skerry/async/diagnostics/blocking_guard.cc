// SPDX-License-Identifier: Apache-2.0
//
// Debug builds catch purely blocking libc calls that a task makes on its worker. These definitions interpose on libc's
// and forward to them. Other builds rely on the watchdog to detect long blocking calls, as do sanitizer builds, which
// have their own interceptors.
#include "skerry/async/blocking.h"
#include "skerry/async/internal/worker.h"
#include "skerry/base/check.h"

#if defined(SKERRY_DEBUG) && !defined(SKERRY_SANITIZED)
#define SKERRY_GUARD_BLOCKING 1
#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>
#endif

namespace skerry {

void check_may_block([[maybe_unused]] const char* call) {
#if defined(SKERRY_DEBUG) || defined(SKERRY_SANITIZED)
  if (internal::Fiber::current() == nullptr) return;
  internal::check_failed(call, "skerry/async/blocking.h", 0,
                         "blocking call in a task stalls its worker thread; use co_await sleep or blocking()");
#endif
}

}  // namespace skerry

#if defined(SKERRY_GUARD_BLOCKING)

namespace {

template <class F>
F* next_definition(const char* name) {
  return reinterpret_cast<F*>(::dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

unsigned sleep(unsigned seconds) {
  skerry::check_may_block("sleep");
  static auto* const next = next_definition<unsigned(unsigned)>("sleep");
  return next(seconds);
}

int usleep(useconds_t time) {
  skerry::check_may_block("usleep");
  static auto* const next = next_definition<int(useconds_t)>("usleep");
  return next(time);
}

// Called by std::this_thread::sleep_for.
int nanosleep(const timespec* time, timespec* left) {
  skerry::check_may_block("nanosleep");
  static auto* const next = next_definition<int(const timespec*, timespec*)>("nanosleep");
  return next(time, left);
}

int system(const char* command) {
  skerry::check_may_block("system");
  static auto* const next = next_definition<int(const char*)>("system");
  return next(command);
}

int getaddrinfo(const char* node, const char* service, const addrinfo* hints, addrinfo** found) {
  const bool looks_up = hints == nullptr || (hints->ai_flags & AI_NUMERICHOST) == 0;
  if (looks_up) skerry::check_may_block("getaddrinfo");
  static auto* const next = next_definition<int(const char*, const char*, const addrinfo*, addrinfo**)>("getaddrinfo");
  return next(node, service, hints, found);
}

}  // extern "C"

#endif
