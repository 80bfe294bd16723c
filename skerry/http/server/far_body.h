// SPDX-License-Identifier: Apache-2.0
//
// A streaming body belongs to the worker of its connection. These functions let a task on another worker use it.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>

#include "skerry/async/internal/running_workers.h"
#include "skerry/http/internal/hand_over.h"

namespace skerry::http::internal {

/// Keeps a value that must be destroyed on this worker, wherever its last user is.
template <class T>
std::shared_ptr<T> bound_to_worker(T value) {
  const auto destroy = [owner = Worker::current()](T* bound) {
    skerry::internal::drop_on(owner, std::shared_ptr<T>(bound));
  };
  return std::shared_ptr<T>(std::make_unique<T>(std::move(value)).release(), destroy);
}

/// Makes a body of this worker readable on any. Each trip here fetches at least one chunk, and `read_ahead_bytes` if
/// the body has them; this call briefly tries the same, unless that is 0.
Task<> make_readable_anywhere(Body* body, std::size_t read_ahead_bytes);

/// Runs the producer where `move` takes it, and passes its output to `writer` on this worker.
Task<> produce_elsewhere(MoveTask move, std::shared_ptr<BodyProducer> producer, BodyWriter writer);

}  // namespace skerry::http::internal
