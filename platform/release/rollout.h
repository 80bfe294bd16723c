// SPDX-License-Identifier: Apache-2.0
//
// Rollout moves a service from one release to another: it takes a baseline, migrates, starts the new version beside
// the old one, shifts the requests in steps and compares the two, and then promotes the new version or returns to the
// old one. In the last step, the old version has stopped, because a consumer group may give the new one no events
// before that.
#pragma once

#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>

#include "platform/release/ledger.h"
#include "platform/release/observer.h"
#include "platform/release/release_request.h"

namespace skerry::platform::release {

/// Stores the ledger as it is now.
Task<> save_ledger(RolloutContext* context, Ledger ledger);

/// Use only on the supervisor's worker.
class Rollout {
 public:
  /// Precondition: the service is marked as releasing, and the ledger has the rollout's status. Until run() ends,
  /// nobody else changes the ledger.
  Rollout(RolloutContext& context, SupervisedService& service, Ledger& ledger, ProgramVersion target,
          ReleaseRequest request);

  /// Ends with a conclusion in the ledger, unless it is cancelled.
  Task<> run();
  void abort(std::string reason);
  /// Ends the wait for an operator. FAILED_PRECONDITION unless the rollout waits.
  Result<> approve(const std::string& actor);
  /// Whether the disk has not taken the conclusion.
  bool is_unsaved() const { return is_unsaved_; }

 private:
  Task<> try_out();
  Task<> describe_target();
  Task<> take_baseline();
  Task<> migrate();
  Task<> test_smoke();
  Task<> take_share(std::uint32_t percent);
  Task<> take_over();
  Task<> hold();
  Task<> settle_suspicion();
  Task<> name_foreign_instances();
  Task<> check_conditions();
  Task<> wait_for_approval();
  Task<> promote();
  Task<> roll_back(std::string reason);
  void free_database();
  /// What fails for the old version now that it serves again.
  Task<std::optional<std::string>> find_lasting_damage();
  std::string advice_on_damage() const;
  /// Fails as soon as the new version turns out to be bad.
  Task<> watch_until(std::function<bool()> is_done);
  Result<> check_instances();
  Task<> observe();
  Task<> measure();
  Evidence evidence() const;
  Task<> steer();
  Task<> stop_steering();
  Task<> save_shift(ShiftRecord record);
  Task<> wait_for_abort();
  /// How many instances of the version exist, or serve.
  std::uint32_t count(const ProgramVersion& version, bool only_serving) const;
  bool compares() const { return request_.step_duration.count() > 0; }
  bool is_return() const { return request_.is_return(); }
  RolloutStatus& status() { return *ledger_.status.rollout; }
  void note(const std::string& text, Tone tone = Tone::kPlain);

  RolloutContext& context_;
  SupervisedService& service_;
  Ledger& ledger_;
  const ProgramVersion origin_;
  const ProgramVersion target_;
  const ReleaseRequest request_;
  /// Set while the requests are divided.
  std::optional<TrafficShift> shift_;
  Observer observer_;
  /// The IDs that the instances have had since the rollout began.
  std::set<std::string> own_ids_;
  bool has_migrated_ = false;
  bool has_passed_smoke_test_ = false;
  bool has_reported_damage_ = false;
  /// Set if the rollout has failed for something that both versions do.
  bool is_damage_shared_ = false;
  bool is_unsaved_ = false;
  std::string abort_reason_;
  Event aborted_;
};

}  // namespace skerry::platform::release
