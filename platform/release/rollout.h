// SPDX-License-Identifier: Apache-2.0
//
// Rollout moves a service from one release to another: it migrates, starts the new version beside the old one, shifts
// the requests in steps and compares the two, and then promotes the new version or returns to the old one. In the last
// step, the old version has stopped, because a consumer group may give the new one no events before that.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "platform/release/ledger.h"
#include "platform/release/regression.h"
#include "platform/release/release_request.h"
#include "platform/supervisor/side_run.h"
#include "platform/supervisor/supervisor.h"

namespace skerry::platform::release {

/// What the rollouts of all services share. It outlives them.
struct RolloutContext {
  Supervisor& supervisor;
  std::shared_ptr<Terminal> terminal;
  std::filesystem::path data;
  SideRuns side_runs;
};

/// Stores the ledger as it is now.
Task<> save_ledger(const RolloutContext* context, Ledger ledger);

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

 private:
  struct Readings {
    Operations first;
    Operations latest;
    bool is_new = false;
  };

  Task<> try_out();
  Task<> migrate();
  Task<> take_share(std::uint32_t percent);
  Task<> take_over();
  Task<> hold();
  Task<> promote();
  Task<> roll_back(std::string reason);
  /// Fails as soon as the new version turns out to be bad.
  Task<> watch_until(std::function<bool()> is_done);
  Result<> check_instances();
  Task<> measure();
  Task<> steer();
  Task<> stop_steering();
  Task<> save_shift(ShiftRecord record);
  Task<> wait_for_abort();
  /// How many instances of the version exist, or serve.
  std::uint32_t count(const ProgramVersion& version, bool only_serving) const;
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
  /// By the id of the process.
  std::map<std::string, Readings> readings_;
  bool has_measured_ = false;
  /// Without events, tasks and jobs.
  double old_requests_ = 0;
  double new_requests_ = 0;
  /// Why the metrics of a new instance could not be read the last time, or empty.
  std::string unreadable_;
  std::string abort_reason_;
  Event aborted_;
};

}  // namespace skerry::platform::release
