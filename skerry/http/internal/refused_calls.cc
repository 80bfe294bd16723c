// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/refused_calls.h"

#include <mutex>
#include <set>

#include "skerry/http/transport/trace.h"

namespace skerry::http::internal {
namespace {

struct RefusalWatchers {
  std::mutex mutex;
  std::set<RefusedCalls*> all;
};

RefusalWatchers& refusal_watchers() {
  static RefusalWatchers watchers;
  return watchers;
}

}  // namespace

RefusedCalls::RefusedCalls() : trace_id_(current_trace_id()) {
  const std::lock_guard lock(refusal_watchers().mutex);
  refusal_watchers().all.insert(this);
}

RefusedCalls::~RefusedCalls() {
  const std::lock_guard lock(refusal_watchers().mutex);
  refusal_watchers().all.erase(this);
}

void RefusedCalls::note(int status) {
  if (status != 401 && status != 403) return;
  const std::string trace_id = current_trace_id();
  const std::lock_guard lock(refusal_watchers().mutex);
  for (RefusedCalls* watcher : refusal_watchers().all) {
    if (trace_id.empty() || watcher->trace_id_.empty() || watcher->trace_id_ == trace_id) watcher->any_ = true;
  }
}

}  // namespace skerry::http::internal
