// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/refused_calls.h"

#include <atomic>

namespace skerry::http::internal {
namespace {

constinit std::atomic<std::uint64_t> refused_calls{0};

}  // namespace

std::uint64_t RefusedCalls::count() { return refused_calls; }

void RefusedCalls::note(int status) {
  if (status == 401 || status == 403) ++refused_calls;
}

}  // namespace skerry::http::internal
