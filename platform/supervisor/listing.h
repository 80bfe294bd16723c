// SPDX-License-Identifier: Apache-2.0
//
// A Listing is a registry entry that the supervisor keeps on behalf of something else, and can withdraw and restore.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "platform/supervisor/supervisor_context.h"
#include "skerry/async/live.h"

namespace skerry::platform {

inline constexpr const char* kRegistryIsDown = "the registry does not answer";

/// Why an instance of the service could not register now, such as kRegistryIsDown. Empty if it could.
Task<std::string> registry_trouble(std::shared_ptr<discovery::Registry> registry, std::string service);

class Listing {
 public:
  /// `on_change` is called when is_registered() may have changed.
  Listing(SupervisorContext& context, std::function<void()> on_change)
      : context_(context), on_change_(std::move(on_change)) {}

  /// Keeps the entry in the registry whenever it is wanted, until cancelled. Fills in its admin address and start time.
  Task<> run(discovery::Instance entry);
  void set_wanted(bool wanted);
  /// False from the moment that the entry is not wanted.
  bool is_registered() const { return is_registered_; }
  /// Waits until the registry has been told to remove an unwanted entry.
  Task<> withdrawn();

 private:
  Task<> keep(discovery::Instance entry);

  SupervisorContext& context_;
  const std::function<void()> on_change_;
  bool is_wanted_ = false;
  bool is_registered_ = false;
  Event toggled_;
  const Live<bool> is_kept_{false};
};

}  // namespace skerry::platform
