// SPDX-License-Identifier: Apache-2.0
//
// `skerry image FILE` builds the container images of a project. See docs/operate/kubernetes.md.
#pragma once

#include "platform/image/project_images.h"

namespace skerry::cmd {

/// Prints a line for each image. Returns the exit code.
int run_image(const platform::ImageOptions& options);

}  // namespace skerry::cmd
