// SPDX-License-Identifier: Apache-2.0
//
// CommitQueue holds changes waiting to be written. The writer takes everything queued, up to a size limit, and makes it
// durable with one sync; changes that arrive meanwhile form the next batch. There is no batching delay, so a single
// change waits for one sync and a thousand concurrent changes wait for two.
//
//   auto commit = queue.add(change);               // any thread
//   co_await commit->done.wait();
//
//   co_await queue.wait();                         // the writer
//   Commits commits = queue.take();
#pragma once

#include <deque>
#include <memory>
#include <mutex>
#include <variant>
#include <vector>

#include "platform/kafka/log/commit.h"
#include "skerry/async/sync.h"

namespace skerry::platform::kafka::log {

class CommitQueue {
 public:
  CommitQueue() = default;
  CommitQueue(const CommitQueue&) = delete;
  CommitQueue& operator=(const CommitQueue&) = delete;

  using Change = std::variant<AppendRequest, storage::Entry>;

  /// Enqueues the changes in order. Changes that do not fit, or that arrive after stop(), complete immediately with
  /// kRequestTimedOut.
  Commits add(std::vector<Change> changes);

  /// Waits until the queue may be non-empty.
  Event::EventWait wait() { return work_.wait(); }
  /// Dequeues the next group of changes to commit together.
  Commits take();
  /// Fails all queued and future changes.
  void stop();
  std::size_t bytes() const;

 private:
  mutable std::mutex mutex_;
  std::deque<std::shared_ptr<Commit>> queue_;
  std::size_t bytes_ = 0;
  bool stopped_ = false;
  Event work_;
};

}  // namespace skerry::platform::kafka::log
