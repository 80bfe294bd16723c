// SPDX-License-Identifier: Apache-2.0
//
// Builds the images of a project's programs and of `skerry` itself. See docs/operate/kubernetes.md.
#pragma once

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "skerry/base/result.h"

namespace skerry::platform {

struct ImageOptions {
  std::string project_file;
  /// Services, or "skerry". Empty: all.
  std::vector<std::string> names = {};
  /// The name of each image, with {name} for that of the service.
  std::string image = "{name}:latest";
  std::string output = "images";
  /// SOURCE:/PATH, for the image of each service.
  std::vector<std::string> copies = {};
};

struct WrittenImage {
  std::string file;
  std::string name;
  std::string digest;
};

/// Checks all programs before it writes the first archive, and replaces each as a whole. Returns the warnings. Blocks.
Result<std::set<std::string>> write_images(const ImageOptions& options,
                                           const std::function<void(const WrittenImage&)>& on_written);

}  // namespace skerry::platform
