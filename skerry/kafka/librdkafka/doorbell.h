// SPDX-License-Identifier: Apache-2.0
//
// Doorbell lets librdkafka's threads and other workers wake a client's background task. It is an eventfd that the
// worker's reactor watches, so ringing is a plain write and touches no coroutine.
#pragma once

#include <chrono>

#include "skerry/async/internal/ready_wait.h"
#include "skerry/async/task.h"
#include "skerry/base/unique_fd.h"

namespace skerry::kafka::internal {

class Doorbell {
 public:
  Doorbell();
  /// UNAVAILABLE if the process had no descriptor left. Nobody may wait for such a doorbell.
  Result<> status() const;

  /// Thread-safe.
  void ring();
  /// librdkafka rings the doorbell by writing kPayload to this descriptor.
  int fd() const { return fd_.get(); }
  static constexpr std::uint64_t kPayload = 1;

  /// Waits up to `limit` for a ring since the last wait. Only one task, the watch's holder, may wait at a time.
  Task<> wait(skerry::internal::ScopedWatch& watch, std::chrono::nanoseconds limit);

 private:
  Task<> rung(skerry::internal::ScopedWatch& watch);
  UniqueFd fd_;
  const int errno_;
};

}  // namespace skerry::kafka::internal
