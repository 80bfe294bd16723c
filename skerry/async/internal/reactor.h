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

/// What the reactor knows of one descriptor. Owned by the stream or listener; its address must stay.
struct IoWatch {
  int fd = -1;
  /// An edge came since the flag was last cleared. Clear it, then try the operation; wait only on would-block.
  bool readable = true;
  bool writable = true;
  /// The peer has closed its side or the descriptor failed: no read waits from now on.
  bool hung_up = false;
  Fiber* reader = nullptr;
  Fiber* writer = nullptr;
};

/// An edge came, from the kernel or from a simulation: sets the flag and wakes who waits. On the worker of the waiting
/// fiber, or while none runs.
void set_readable(IoWatch& watch);
void set_writable(IoWatch& watch);

class Reactor {
 public:
  /// Events taken from the kernel in one call.
  static constexpr int kMaxEventsPerPoll = 128;

  /// `simulated`: has no descriptors, and a simulation tells what is ready in its place.
  explicit Reactor(bool simulated = false);
  ~Reactor();
  Reactor(const Reactor&) = delete;
  Reactor& operator=(const Reactor&) = delete;

  /// Starts to watch watch.fd for reading and writing.
  Result<> add(IoWatch& watch);
  /// Ends the watch. Precondition: nobody waits on it.
  void remove(IoWatch& watch);
  /// How many descriptors are watched.
  std::size_t watched() const { return watched_; }
  /// Waits up to `limit` for events (zero: looks only; max(): without limit) and wakes the fibers concerned.
  void poll(std::chrono::nanoseconds limit);
  /// Any thread: ends a poll that waits, or the next one.
  void interrupt();

 private:
  void dispatch(IoWatch& watch, unsigned events);

  UniqueFd epoll_;
  UniqueFd wakeup_;
  std::size_t watched_ = 0;
};

}  // namespace skerry::internal
