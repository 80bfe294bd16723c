// SPDX-License-Identifier: Apache-2.0
//
// ReleaseSwitch turns a route's split, mirror or fault off without a reload. Its position survives reloads.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "platform/gateway/stage/setup.h"
#include "platform/settings/fields.h"

namespace skerry::platform::gateway {

class ReleaseSwitch final : public Component {
 public:
  ReleaseSwitch(std::string kind, std::string route) : kind_(std::move(kind)), route_(std::move(route)) {}

  static std::shared_ptr<ReleaseSwitch> of(Setup& setup, const std::string& kind, const Route& route) {
    return setup.component<ReleaseSwitch>(route.id, kind,
                                          [&] { return std::make_shared<ReleaseSwitch>(kind, route.id); });
  }

  bool is_on() const { return is_on_.load(std::memory_order_relaxed); }

  void report(std::vector<MechanismState>& states) const override {
    const bool on = is_on();
    states.push_back({.kind = kind_,
                      .name = route_,
                      .state = on ? "active" : "inactive",
                      .reason = on ? "" : "switched off",
                      .position = on ? "on" : "off"});
  }

  Result<bool> set_switch(const SwitchRequest& request) override {
    if (request.kind != kind_ || (!request.name.empty() && request.name != route_)) return false;
    if (request.position != "on" && request.position != "off")
      return fail(invalid_field("position", "expected on or off"));
    is_on_ = request.position == "on";
    return true;
  }

 private:
  const std::string kind_;
  const std::string route_;
  std::atomic<bool> is_on_ = true;
};

}  // namespace skerry::platform::gateway
