// SPDX-License-Identifier: Apache-2.0
//
// A mirror for what a running process depends on: a role that is being edited must not stop all processes at once.
#pragma once

#include <memory>

#include "skerry/etcd/mirror.h"

namespace skerry::etcd {

/// Like mirror(), but after the first listing it logs a PERMISSION_DENIED and treats it as an outage.
Task<> lasting_mirror(std::shared_ptr<Client> client, MirrorOptions options, MirrorHandler handler);

}  // namespace skerry::etcd
