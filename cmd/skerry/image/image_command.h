// SPDX-License-Identifier: Apache-2.0
//
// `skerry image FILE` builds the container images of a project. See docs/operate/kubernetes.md.
#pragma once

#include "platform/image/project_images.h"

namespace skerry::cmd {

/// The end of the help.
inline constexpr const char* kImageNotes = R"(
An image has this machine's CA certificates and time zones, the program's shared libraries, the copied
files, and the program, which runs as user 65532 in /data. The same files give the same digest. The archives
are also in the format of docker save.
- There is no shell, package database or licence text. Services with a command are left out.
- Build on the cluster's architecture, amd64 or arm64, and again after security updates. Strip the programs
  first.
- Copy a library that your code opens with dlopen to /usr/lib/NAME.
- Copied links are followed, and every user can read the files. .env files and .git are refused.
- A layer holds at most 1 GiB and 20,000 files.)";

/// Prints a line for each image. Returns the exit code.
int run_image(const platform::ImageOptions& options);

}  // namespace skerry::cmd
