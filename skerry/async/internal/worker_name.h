// SPDX-License-Identifier: Apache-2.0
//
// The name of a worker for its thread, its metrics and messages.
#pragma once

#include <string>

#include "skerry/async/runtime.h"

namespace skerry::internal {

/// "worker-0", "spare-0" or "control".
inline std::string worker_name(const Worker& worker) {
  const std::size_t ordinary = worker.runtime().worker_count();
  if (worker.index() < ordinary) return "worker-" + std::to_string(worker.index());
  return &worker == worker.runtime().control_worker() ? "control"
                                                      : "spare-" + std::to_string(worker.index() - ordinary);
}

}  // namespace skerry::internal
