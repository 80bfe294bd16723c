// SPDX-License-Identifier: Apache-2.0
//
// Reactor reports which file descriptors are ready, using epoll(7). It never performs I/O itself, so a cancelled read
// or write leaves nothing pending. Each descriptor is registered once, edge-triggered. Each worker has its own reactor;
// only `interrupt` is thread-safe.
#pragma once

#include <chrono>
#include <cstddef>

#include "skerry/base/result.h"
#include "skerry/base/unique_fd.h"

namespace skerry::internal {

class Fiber;

/// Per-descriptor reactor state. Owned by the stream or listener; its address must be stable.
struct IoWatch {
  int fd = -1;
  /// An edge occurred since the flag was cleared. Clear it, then try the operation; wait only on would-block.
  bool readable = true;
  bool writable = true;
  /// The peer closed its side or the descriptor failed: reads no longer block.
  bool hung_up = false;
  Fiber* reader = nullptr;
  Fiber* writer = nullptr;
};

/// Handles an edge from the kernel or a simulation: sets the flag and wakes the waiter. Call on the waiting fiber's
/// worker, or while none is running.
void set_readable(IoWatch& watch);
void set_writable(IoWatch& watch);

class Reactor {
 public:
  /// Events taken from the kernel in one call.
  static constexpr int kMaxEventsPerPoll = 128;

  /// If `simulated`, the reactor has no descriptors and the simulation signals readiness instead.
  explicit Reactor(bool simulated = false);
  ~Reactor();
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  /// Starts to watch watch.fd for reading and writing.
  Result<> add(IoWatch& watch);
  /// Removes the watch. Precondition: it has no waiters.
  void remove(IoWatch& watch);
  /// How many descriptors are watched.
  std::size_t watched() const { return watched_; }
  /// Waits up to `limit` for events (zero: non-blocking; max(): no timeout) and wakes the affected fibers.
  void poll(std::chrono::nanoseconds limit);
  /// Interrupts the current poll, or the next one. Thread-safe.
  void interrupt();

 private:
  void dispatch(IoWatch& watch, unsigned events);

  UniqueFd epoll_;
  UniqueFd wakeup_;
  std::size_t watched_ = 0;
};

}  // namespace skerry::internal
