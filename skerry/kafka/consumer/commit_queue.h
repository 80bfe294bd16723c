// SPDX-License-Identifier: Apache-2.0
//
// CommitQueue turns commits into requests, one at a time, so that an older commit is never retried after a newer one.
// Calls made while a request is in flight share the next request. Does no I/O. Not thread-safe.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "skerry/kafka/librdkafka/pending.h"
#include "skerry/kafka/record.h"

namespace skerry::kafka::internal {

class CommitQueue {
 public:
  using Errors = std::map<TopicPartition, Error>;

  /// Queues a commit. Its result is delivered through `call`.
  void add(const std::vector<PartitionOffset>& offsets, std::shared_ptr<Pending<void>> call);
  /// Returns the latest offset to send for each partition. Empty if a request is in flight or nothing is queued.
  std::vector<PartitionOffset> begin();
  /// Completes the request from begin(). `error` applies to the whole request, `errors` to single partitions.
  void end(const std::optional<Error>& error, const Errors& errors);
  /// Fails all calls, including those in flight.
  void fail_all(const Error& error);

 private:
  struct Call {
    std::vector<TopicPartition> partitions;
    std::shared_ptr<Pending<void>> pending;
  };
  std::map<TopicPartition, PartitionOffset> offsets_;
  std::vector<Call> waiting_;
  std::vector<Call> under_way_;
};

}  // namespace skerry::kafka::internal
