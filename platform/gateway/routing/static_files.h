// SPDX-License-Identifier: Apache-2.0
//
// The `files` of a route: a folder that the gateway serves itself, such as a single-page application. If the route
// also has an upstream, that gets the requests for which there is no file.
#pragma once

#include <string>
#include <vector>

#include "platform/gateway/stage/setup.h"
#include "platform/gateway/stage/stage.h"

namespace skerry::platform::gateway {

struct StaticFileSettings {
  FilePath root;
  std::string index = "index.html";
  std::string fallback;
  std::string cache_control;
  std::vector<std::string> extensions;
  bool precompressed = true;
  bool follow_links = false;

  void declare(Fields& fields);
  Result<> validate() const;
};

Result<StagePtr> make_static_file_stage(Setup& setup, const Route& route, const StaticFileSettings& settings);

}  // namespace skerry::platform::gateway
