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
//     partitions have finished and their offsets are committed. Handlers that outlast revoke_limit are cancelled.
//     Those of lost partitions are cancelled at once, and nothing is committed.
//  3. A replay request stops its partition and the retry topic's like a revocation. Once their handlers have finished,
//     both are read again, and count as unassigned until the source announces them. The request's own offset is thus
//     committed no earlier than the replay's state.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <variant>
#include <vector>

#include "skerry/async/channel.h"
#include "skerry/async/scope.h"
#include "skerry/events/subscriber/conflict_limit.h"
#include "skerry/events/subscriber/group_handler.h"
#include "skerry/events/subscriber/keyed_dispatcher.h"
#include "skerry/events/subscriber/record_source.h"
#include "skerry/events/subscriber/replay_control.h"
#include "skerry/events/subscriber/retry_gate.h"
#include "skerry/events/subscriber/tenure.h"

namespace skerry::events::internal {

class MovedKeys;
class PauseWatch;

struct SubscriberOptions {
  DispatcherLimits limits = {};
  std::chrono::milliseconds stop_limit{10'000};
  /// The minimum interval between commits.
  std::chrono::milliseconds commit_interval{100};
  /// How often parked and queued events are scanned and gauges updated.
  std::chrono::milliseconds tick{1'000};
  std::chrono::milliseconds max_in_place_delay = kMaxInPlaceDelay;
  /// How long a revocation waits for running handlers before it cancels them.
  std::chrono::milliseconds revoke_limit{35'000};
  /// How often it is logged that redrives wait because another member has their partition of the original topic.
  std::chrono::milliseconds unpaired_report_interval{30'000};
  /// If set, records wait for those of their key in other partitions. Must outlive the subscriber.
  MovedKeys* moved_keys = nullptr;
  /// See RedriveForwarder::forward. May be null.
  std::function<Task<bool>(kafka::Record, std::int32_t)> forward = nullptr;
  /// See RedriveForwarder::looks_moved. May be null.
  std::function<Task<bool>(kafka::Record)> looks_moved = nullptr;
  /// If set, no handler starts while the group is paused. Must outlive the subscriber.
  PauseWatch* pause = nullptr;
  /// Called at each tick. May be null.
  std::function<void()> on_tick = nullptr;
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

  bool uses_retry_queue(const std::string& topic) const { return gate_.uses_queue(topic); }

 private:
  struct Handled {
    Outcome outcome;
  };
  struct Cancelled {
    std::uint64_t lane = 0;
  };
  struct Committed {
    std::vector<kafka::PartitionOffset> offsets;
    Result<> result;
  };
  struct Swept {
    std::vector<Release> releases;
    std::vector<kafka::Record> due_retries;
    std::map<kafka::TopicPartition, bool> queue_is_full;
  };
  struct Received {
    kafka::Incoming incoming;
    /// For an assignment: the partitions' committed offsets.
    std::vector<kafka::PartitionOffset> committed = {};
  };
  using Signal = std::variant<Handled, Cancelled, Committed, Swept>;

  Task<> work(Scope& scope);
  Task<> drain();
  Task<> leave();
  Task<> feed();
  Task<std::vector<kafka::PartitionOffset>> read_commits(std::vector<kafka::TopicPartition> partitions);
  Task<> wait_for_something(bool accept);

  bool is_paused() const;
  bool is_pause_request(const kafka::Incoming& incoming) const;
  bool must_wait(const Delivery& delivery) const;
  bool check_pairing(const Delivery& delivery, Moment now);
  void start_handlers(Scope& scope);
  void start_commit(Scope& scope);
  void start_sweep(Scope& scope);
  Task<> run_handler(Delivery delivery, Tenure* tenure, bool paired);
  Task<Outcome> handle_redrive(Delivery delivery, bool paired);
  Task<Outcome> handle_here(Delivery delivery);
  Task<Outcome> handle_leased(Delivery delivery);
  Task<> run_commit(std::vector<kafka::PartitionOffset> offsets);
  Task<> run_sweep(std::vector<kafka::TopicPartition> partitions);
  Task<bool> has_waiting_events();
  Task<> flush_housekeeping();
  Task<> sweep_parked(kafka::TopicPartition partition, bool may_have_any, Swept& swept);
  Task<> sweep_retries(kafka::TopicPartition partition, bool may_have_any, Swept& swept);

  void take_in(Received received);
  void take_record(kafka::Record record);
  void take_instruction(const std::string& topic, kafka::Record record);
  void take_in(Signal signal);
  void take_sweep(Swept swept);
  void start_replays();
  void note_rewind(const RecordPosition& position);
  void end(Outcome outcome);
  void apply_pauses();
  void cancel_overdue_handlers();
  Task<> finish_revocation();
  Task<> commit_now(std::chrono::milliseconds limit);
  void gather_commits();
  std::vector<kafka::PartitionOffset> take_commits();
  void pass_markers(const std::vector<kafka::PartitionLag>& lags);
  void set_gauges(const std::vector<kafka::PartitionLag>& lags);
  Moment next_wake() const;

  const std::unique_ptr<RecordSource> source_;
  GroupHandler& handler_;
  const SubscriberOptions options_;
  const bool on_one_worker_;
  KeyedDispatcher dispatcher_;
  ConflictLimit conflict_limit_;
  RetryGate gate_;
  ReplayControl replays_;
  std::map<std::string, std::string> original_topics_;  // by retry topic
  // The requests whose partitions still have running handlers.
  std::map<kafka::TopicPartition, ReplayControl::Order> replay_orders_;
  Channel<Result<Received>> incoming_;
  Channel<Signal> signals_;
  Channel<bool> stop_;
  bool stopping_ = false;
  std::optional<kafka::Revoked> revoked_;
  Moment cancel_handlers_at_ = Moment::max();
  std::optional<Moment> unpaired_since_;  // since when redrives have waited without a report
  std::map<kafka::TopicPartition, Tenure> tenures_;
  std::map<kafka::TopicPartition, std::int64_t> to_commit_;
  bool committing_ = false;
  // The partitions that were lost since that commit began. Their next owner may have committed more by now.
  std::set<kafka::TopicPartition> lost_in_commit_;
  Moment next_commit_ = {};
  // With an inbox, handled events wait for a round of housekeeping, since a redelivery does no harm.
  Moment commit_round_ = {};
  std::size_t handled_since_commit_ = 0;
  bool sweeping_ = false;
  Moment next_tick_ = {};
  std::int64_t retries_since_sweep_ = 0;
  std::optional<Error> failure_;
};

}  // namespace skerry::events::internal
