// SPDX-License-Identifier: Apache-2.0
//
// OutputExporter sends the entries of an OutputQueue to a collector as OTLP logs. A request that times out is not sent
// again, because the collector may still store it.
#pragma once

#include <chrono>
#include <memory>

#include "platform/terminal/output_queue.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/otlp/transport.h"

namespace skerry::platform {

/// Use only on one worker.
class OutputExporter {
 public:
  /// `queue` must outlive the exporter.
  OutputExporter(OutputQueue& queue, std::unique_ptr<otlp::Transport> transport)
      : queue_(queue), transport_(std::move(transport)) {}

  /// Exports until stop().
  Task<> run();
  /// Lets run() send what is left for at most `limit`, and ends it.
  Task<> stop(std::chrono::nanoseconds limit);

 private:
  Task<> export_until_drained();
  Task<> send(OutputQueue::Batch batch);

  OutputQueue& queue_;
  const std::unique_ptr<otlp::Transport> transport_;
  bool started_ = false;
  Event stopping_;
  Event drained_;
  Event abandoned_;
};

}  // namespace skerry::platform
