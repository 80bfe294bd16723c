// SPDX-License-Identifier: Apache-2.0
//
// SocketWatch waits for the socket of a session. The socket stays registered with the worker that used it last, so a
// statement normally needs no epoll_ctl call. For one task at a time.
#pragma once

#include <memory>

#include "skerry/async/internal/ready_wait.h"
#include "skerry/async/task.h"

namespace skerry::sql::internal {

class SocketWatch {
 public:
  SocketWatch();
  ~SocketWatch();

  /// Registers the socket with this worker, unless it is registered there already.
  Result<> attach(int socket);
  /// May be called on any thread, but must be called before the runtime of worker() stops.
  void detach();
  /// From now on, a simulation reports the events to the returned object, and there is no socket.
  skerry::internal::IoWatch& simulate();
  /// Null while detached.
  Worker* worker() const { return worker_; }

  // The remaining functions must be called on worker().

  /// Returns whether the reactor has reported input since the last call. Always true once the peer has closed.
  bool take_input();
  /// Waits until take_input() would return true.
  skerry::internal::ReadyWait input();
  /// Asks the kernel whether any of the poll(2) events is pending. The reactor reports only edges, and libpq does not
  /// tell whether it has drained or filled the socket.
  bool is_ready(short events) const;
  /// Waits until is_ready(events).
  Task<> wait(short events);

 private:
  struct Registration;
  std::unique_ptr<Registration> registration_;
  Worker* worker_ = nullptr;
  bool is_simulated_ = false;
};

}  // namespace skerry::sql::internal
