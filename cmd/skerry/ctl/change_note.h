// SPDX-License-Identifier: Apache-2.0
//
// Tells the dashboard's timeline who changed what.
#pragma once

#include <memory>
#include <string>

#include "platform/dashboard/registry_changes.h"

namespace skerry::cmd {

/// "ada (skerry ctl)"
std::string ctl_actor();

/// For a change that has been made in the registry directly. A failure is only a warning on stderr, because the change
/// stands. Does nothing if `registry` is null.
Task<> note_change(std::shared_ptr<etcd::Client> registry, platform::dashboard::RegistryChange change);

}  // namespace skerry::cmd
