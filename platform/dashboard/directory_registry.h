// SPDX-License-Identifier: Apache-2.0
//
// Reads a registry other than etcd for the dashboard.
#pragma once

#include <memory>

#include "platform/dashboard/etcd_registry.h"
#include "skerry/discovery/directory.h"

namespace skerry::platform::dashboard {

/// The caller runs the directory. During an outage, reads return the last known instances.
ReadRegistry read_directory(std::shared_ptr<discovery::Directory> directory);

}  // namespace skerry::platform::dashboard
