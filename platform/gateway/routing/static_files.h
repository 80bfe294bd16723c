// SPDX-License-Identifier: Apache-2.0
//
// The `files` of a route: a folder that the gateway serves itself, such as a single-page application.
#pragma once

#include <string>

#include "platform/gateway/stage/setup.h"
#include "platform/gateway/stage/stage.h"

namespace skerry::platform::gateway {

struct StaticFileSettings {
  FilePath root;
  std::string index = "index.html";
  std::string fallback;
  std::string cache_control;

  void declare(Fields& fields);
  Result<> validate() const;
};

Result<StagePtr> make_static_file_stage(Setup& setup, const Route& route, const StaticFileSettings& settings);

}  // namespace skerry::platform::gateway
