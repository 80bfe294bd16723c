// SPDX-License-Identifier: Apache-2.0
//
// Writes a project's manifests as a Helm chart. There is no second set of templates: the chart is the manifests, with
// expressions in place of the namespace, the images and what else differs between clusters.
#pragma once

#include "platform/deploy/deploy_options.h"
#include "skerry/base/result.h"

namespace skerry::platform::deploy {

/// Writes into `options.chart`. Fails with INVALID_ARGUMENT if that directory holds anything but such a chart. Blocks.
Result<> write_chart(const DeployOptions& options);

}  // namespace skerry::platform::deploy
