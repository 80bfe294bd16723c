// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/check.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>

namespace skerry::internal {
namespace {

std::atomic<void (*)()> check_context{nullptr};

}  // namespace

void set_check_context(void (*describe)()) { check_context = describe; }

void check_failed(const char* condition, const char* file, int line, const char* message) {
  std::fprintf(stderr, "%s:%d: check failed: %s: %s\n", file, line, condition, message);
  // Call the hook only once: it may itself fail a check.
  if (auto* describe = check_context.exchange(nullptr)) describe();
  std::abort();
}

}  // namespace skerry::internal
