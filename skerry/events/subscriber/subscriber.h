// SPDX-License-Identifier: Apache-2.0
//
// Subscriber runs one consumer group member. A single task owns the dispatcher and the source and makes all decisions.
// Each handler runs in its own task, on the worker selected by its key, and reports back through a channel.
//
//   source --incoming--> [loop: dispatcher] --starts--> handlers --signals--> [loop] --commit, pause, confirm--> source
//
// Invariants:
//  1. Only the loop uses the dispatcher and the source, except for the source's receive().
//  2. Nothing is read from the source while a revocation is pending. It is confirmed once the handlers of its
//     partitions have finished and their offsets are committed. Lost partitions are not committed.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/events/subscriber/group_handler.h"
#include "skerry/events/subscriber/keyed_dispatcher.h"
#include "skerry/events/subscriber/record_source.h"

namespace skerry::events::internal {

struct SubscriberOptions {
  DispatcherLimits limits = {};
  std::chrono::milliseconds stop_limit{10'000};
  /// The minimum interval between commits.
  std::chrono::milliseconds commit_interval{100};
  /// How often parked events are scanned and gauges updated.
  std::chrono::milliseconds tick{1'000};
};

class Subscriber {
 public:
  /// The handler must outlive the subscriber.
  Subscriber(std::unique_ptr<RecordSource> source, GroupHandler& handler, SubscriberOptions options);
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;

  /// Runs until `stop` is closed, then drains running handlers (up to stop_limit), commits and closes the source.
  /// Returns immediately if cancelled; uncommitted records are redelivered. Propagates source errors.
  Task<> run(Channel<bool> stop);

 private:
  struct Handled {
    Outcome outcome;
  };
  struct Committed {
    std::vector<kafka::PartitionOffset> offsets;
    Result<> result;
  };
  struct Swept {
    std::vector<Release> releases;
  };
  using Signal = std::variant<Handled, Committed, Swept>;

  Task<> work(Scope& scope);
  Task<> drain();
  Task<> leave();
  Task<> feed();
  Task<> wait_for_something(bool accept);

  void start_handlers(Scope& scope);
  void start_commit(Scope& scope);
  void start_sweep(Scope& scope);
  Task<> run_handler(Delivery delivery);
  Task<> run_commit(std::vector<kafka::PartitionOffset> offsets);
  Task<> run_sweep(std::vector<kafka::TopicPartition> partitions);

  void take_in(kafka::Incoming incoming);
  void take_in(Signal signal);
  void note_rewind(const RecordPosition& position);
  void end(Outcome outcome);
  void apply_pauses();
  Task<> finish_revocation();
  Task<> commit_now(std::chrono::milliseconds limit);
  void gather_commits();
  void set_gauges();
  Moment next_wake() const;

  const std::unique_ptr<RecordSource> source_;
  GroupHandler& handler_;
  const SubscriberOptions options_;
  KeyedDispatcher dispatcher_;
  Channel<Result<kafka::Incoming>> incoming_;
  Channel<Signal> signals_;
  Channel<bool> stop_;
  bool stopping_ = false;
  std::optional<kafka::Revoked> revoked_;
  std::map<kafka::TopicPartition, std::int64_t> to_commit_;
  bool committing_ = false;
  Moment next_commit_ = {};
  bool sweeping_ = false;
  Moment next_tick_ = {};
  std::optional<Error> failure_;
};

}  // namespace skerry::events::internal
