// SPDX-License-Identifier: Apache-2.0
//
// Tells the dashboard's timeline who changed what.
#pragma once

#include <memory>
#include <string>

#include "platform/dashboard/registry_changes.h"

namespace skerry::platform {

/// "ada (skerry ctl)"
std::string ctl_actor();

/// For a change that has been made in the registry directly. A failure is only a warning on stderr, because the change
/// stands. Does nothing if `registry` is null.
Task<> note_change(std::shared_ptr<skerry::etcd::Client> registry, dashboard::RegistryChange change);

}  // namespace skerry::platform
