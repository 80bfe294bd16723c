// SPDX-License-Identifier: Apache-2.0
//
// Upgrader replaces the running skerry with the file at the same path, while the gateway and the services go on serving
// (docs/adr/0033-an-upgrade-is-an-exec.md). The old version begins an upgrade, and the new one finishes it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "platform/dashboard/api_group.h"
#include "platform/dev/handover.h"
#include "platform/dev/project_follower.h"
#include "platform/dev/stand_in.h"
#include "platform/dev/upgrade_status.h"

namespace skerry::platform {

class Upgrader final : public dashboard::ApiGroup {
 public:
  /// Create it on the supervisor's worker. Both references must outlive the dashboard's last request.
  Upgrader(Supervisor& supervisor, ProjectFollower& follower, std::shared_ptr<Terminal> terminal,
           std::optional<Handover> handover);

  /// What the previous version has passed on. Null in a normal start, and after adopt().
  const Handover* handover() const { return handover_ ? &*handover_ : nullptr; }
  /// Before adopt(), calls return_to_previous_program() if there is a handover.
  void give_back(const Error& failure);
  /// Takes over the processes. Call it between Supervisor::plan() and run().
  void adopt();
  /// Finishes the upgrade that has led to this version, and carries out later ones once `started` is set. Ends when
  /// `stop` is set.
  Task<> run(Platform* platform, Event* started, Event* stop);
  /// Waits until run() has ended, if it has begun.
  Task<> ended();

  void add_routes(http::Routes& routes) override;
  std::string subject() const override { return "the upgrade"; }
  Task<std::vector<dashboard::Problem>> problems() override;

 private:
  Task<ProjectChanges> check_can_restart();
  Task<UpgradeStatus> begin();
  Task<> serve();
  Task<> take_over();
  Task<> start_stand_in();
  Task<> hand_over();
  Task<> leave_to_stand_in();
  Task<> stop_stand_in();
  Handover describe_platform(const std::vector<UniqueFd>& listeners) const;
  void enter(UpgradePhase phase, std::string failure = {});

  Supervisor& supervisor_;
  ProjectFollower& follower_;
  Worker& worker_;
  const std::shared_ptr<Terminal> terminal_;
  std::optional<Handover> handover_;
  const Live<UpgradeStatus> status_;
  /// Both are set while run() runs.
  Platform* platform_ = nullptr;
  Event* started_ = nullptr;
  std::unique_ptr<StandIn> stand_in_;
  Event requested_;
  Event ended_;
};

}  // namespace skerry::platform
