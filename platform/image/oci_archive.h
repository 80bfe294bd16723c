// SPDX-License-Identifier: Apache-2.0
//
// Turns files into an archive with the image layout of the OCI Image Format Specification 1.1. It does no I/O.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "platform/image/tar.h"
#include "skerry/base/result.h"

namespace skerry::platform::image {

inline constexpr int kImageUser = 65532;

struct ImageName {
  std::string repository;
  std::string tag;

  /// Reads [HOST[:PORT]/]PATH[:TAG]. Fails with INVALID_ARGUMENT for what a registry would refuse.
  static Result<ImageName> parse(std::string_view text);
  std::string text() const { return repository + ":" + tag; }
};

struct Image {
  ImageName name;
  std::string architecture;
  std::string entry_point;
  /// NAME=VALUE.
  std::vector<std::string> variables = {};
  /// Lowest first.
  std::vector<Files> layers = {};
};

struct ImageArchive {
  std::string bytes;
  /// Of the manifest, as "sha256:...".
  std::string digest;
};

class ImagePacker {
 public:
  ImageArchive pack(Image image);

 private:
  /// The layers of the previous image, by the digest of their content. The next one shares most of them.
  std::map<std::string, std::string> compressed_;
};

}  // namespace skerry::platform::image
