// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/protection/mechanism_board.h"

#include "platform/gateway/stage/setup.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

bool switch_covers(const SwitchRequest& request, const std::string& kind, const std::string& name) {
  return request.kind == kind && (request.name.empty() || request.name == name || name.starts_with(request.name + "@"));
}

}  // namespace

std::shared_ptr<MechanismBoard> MechanismBoard::of(Setup& setup) {
  return setup.component<MechanismBoard>("", [&] { return std::make_shared<MechanismBoard>(setup.metrics()); });
}

MechanismPtr MechanismBoard::get(const std::string& kind, const std::string& name, std::string_view normal_state) {
  const std::lock_guard lock(mutex_);
  if (mechanisms_.size() >= prune_at_) {
    std::erase_if(mechanisms_, [](const auto& entry) { return entry.second.expired(); });
    prune_at_ = mechanisms_.size() + mechanisms_.size() / 8;
  }
  std::weak_ptr<Mechanism>& entry = mechanisms_[{kind, name}];
  if (MechanismPtr found = entry.lock()) return found;
  const bool with_gauges = mechanisms_.size() <= telemetry::kMaxSeriesPerMetric;
  auto made = std::make_shared<Mechanism>(kind, name, normal_state, metrics_, with_gauges);
  for (const SwitchRequest& request : switches_) {
    if (switch_covers(request, kind, name)) made->set_enabled(request.position == "on");
  }
  entry = made;
  return made;
}

void MechanismBoard::report(std::vector<MechanismState>& states) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [key, entry] : mechanisms_) {
    if (const MechanismPtr mechanism = entry.lock()) states.push_back(mechanism->describe());
  }
}

Result<bool> MechanismBoard::set_switch(const SwitchRequest& request) {
  const std::lock_guard lock(mutex_);
  std::vector<MechanismPtr> covered;
  for (const auto& [key, entry] : mechanisms_) {
    if (!switch_covers(request, key.first, key.second)) continue;
    if (MechanismPtr mechanism = entry.lock()) covered.push_back(std::move(mechanism));
  }
  std::vector<SwitchRequest> switches = switches_;
  const std::size_t replaced =
      std::erase_if(switches, [&](const SwitchRequest& old) { return switch_covers(request, old.kind, old.name); });
  if (covered.empty() && replaced == 0) return false;
  if (request.position != "on" && request.position != "off") {
    return fail(Error::invalid_argument("position: expected on or off, got \"{}\"", request.position));
  }
  if (switches.size() >= kMaxSwitches) {
    return fail(
        Error::resource_exhausted("{} switches are set; switch a whole kind on to reset its switches", kMaxSwitches));
  }
  switches.push_back(request);
  switches_ = std::move(switches);
  for (const MechanismPtr& mechanism : covered) mechanism->set_enabled(request.position == "on");
  log::info("gateway switch set",
            {{"kind", request.kind}, {"name", request.name}, {"position", request.position}, {"change", "routes"}});
  return true;
}

}  // namespace skerry::platform::gateway
