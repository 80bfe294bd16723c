// SPDX-License-Identifier: Apache-2.0
//
// `skerry deploy FILE` prints the Kubernetes manifests of a project. It contacts no cluster. See
// docs/operate/kubernetes.md.
#pragma once

#include "platform/deploy/deploy_options.h"

namespace skerry::cmd {

/// Prints the manifests to standard output, and notes to standard error. Returns the exit code.
int run_deploy(const platform::DeployOptions& options);

}  // namespace skerry::cmd
