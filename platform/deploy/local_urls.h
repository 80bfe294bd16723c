// SPDX-License-Identifier: Apache-2.0
//
// Some URLs of a project file work only under `skerry dev`: those on loopback, which in a pod is the pod itself, and
// those that name a service which only `skerry dev` registers.
#pragma once

#include "platform/deploy/plan.h"

namespace skerry::platform::deploy {

/// Points such URLs at the service that they mean. Where that is impossible, it fails with INVALID_ARGUMENT for an
/// authentication provider and adds a warning for anything else. Quotes no URL.
Result<> adapt_local_urls(Plan& plan);

}  // namespace skerry::platform::deploy
