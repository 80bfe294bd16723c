// SPDX-License-Identifier: Apache-2.0
//
// Observer gathers the evidence of a rollout: from the instances' metrics, from what the gateway has seen of a command,
// and from the broker. regression.h and silence.h judge it.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "platform/release/regression.h"
#include "platform/release/rollout_context.h"
#include "platform/release/silence.h"

namespace skerry::platform::release {

/// Use only on the supervisor's worker. The arguments must outlive it.
class Observer {
 public:
  /// `target` is the number of the new release.
  Observer(RolloutContext& context, const SupervisedService& service, std::uint32_t target,
           const ReleaseRequest& request)
      : context_(context), service_(service), target_(target), request_(request) {}

  Task<> read();
  /// Why the latest read() has missed a new instance, or empty.
  const std::string& unreadable() const { return unreadable_; }

  // These divide the time, at the latest read().
  /// The first step is the baseline. `is_divided` says that chance divides the requests between the versions.
  void begin_step(bool is_divided);
  void end_baseline();
  /// Forgets what the new version has handled so far.
  void discard_new() { discarded_ = latest_.new_version; }
  /// Forgets what the old version has handled since the baseline.
  void discard_old() { compared_from_ = latest_.old_version; }

  /// Only `has_migrated` is left to the caller.
  Evidence evidence() const;

  /// Call it when the old version has stopped. Until it is cancelled, it looks for vanished work, and fails on that.
  Task<> watch_silence();
  /// Whether that needs more time.
  bool is_undecided() const;

 private:
  struct Totals {
    Operations old_version;
    Operations new_version;
    std::chrono::steady_clock::time_point time;
  };
  struct Reading {
    Operations own;
    Operations of_gateway;
    bool is_new = false;
  };
  struct Watched {
    std::string name;
    Silence silence;
    /// Null unless the work may wait in Kafka.
    std::shared_ptr<LagWatcher> backlog;
  };

  Task<> read_gateway();
  void expect(const std::string& name, const Outcomes& usual);
  /// Whether the group is paused, or the new version reads the topic in another one.
  bool is_excused(const std::string& name) const;
  Task<> judge_silence();

  RolloutContext& context_;
  const SupervisedService& service_;
  const std::uint32_t target_;
  const ReleaseRequest& request_;
  /// By the id of the process.
  std::map<std::string, Reading> readings_;
  std::string unreadable_;
  Totals latest_;
  /// At the beginning of the present step, and of the one before.
  Totals step_;
  Totals previous_step_;
  bool is_divided_ = false;
  /// The old version's totals at the beginning and at the end of the baseline.
  Operations first_;
  Operations earlier_;
  /// The totals that do not count, of the old and of the new version.
  Operations compared_from_;
  Operations discarded_;
  std::vector<Watched> watched_;
};

}  // namespace skerry::platform::release
