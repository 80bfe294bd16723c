// SPDX-License-Identifier: Apache-2.0
//
// MechanismBoard lists a gateway's mechanisms on the admin listener and holds their switches. A switch also applies to
// mechanisms that appear later, so it survives reloads and covers new instances. Thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "platform/gateway/protection/mechanism.h"

namespace skerry::platform::gateway {

class Setup;

inline constexpr std::size_t kMaxSwitches = 1000;

class MechanismBoard final : public Component {
 public:
  explicit MechanismBoard(telemetry::Metrics& metrics) : metrics_(metrics) {}
  static std::shared_ptr<MechanismBoard> of(Setup& setup);

  /// Finds or creates a mechanism. It is listed for as long as someone holds it.
  MechanismPtr get(const std::string& kind, const std::string& name, std::string_view normal_state = "ok");

  void report(std::vector<MechanismState>& states) const override;
  /// The name "order" also covers "order@10.0.0.1:7001", and an empty name covers the whole kind.
  Result<bool> set_switch(const SwitchRequest& request) override;

 private:
  telemetry::Metrics& metrics_;
  mutable std::mutex mutex_;
  std::map<std::pair<std::string, std::string>, std::weak_ptr<Mechanism>> mechanisms_;
  /// The size at which expired entries are next removed.
  std::size_t prune_at_ = 0;
  /// The last one that covers a mechanism decides.
  std::vector<SwitchRequest> switches_;
};

}  // namespace skerry::platform::gateway
