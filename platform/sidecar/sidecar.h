// SPDX-License-Identifier: Apache-2.0
//
// Sidecar ties the program and the loopback API to the Service's lifecycle.
#pragma once

#include <string>

#include "platform/sidecar/loopback_api.h"
#include "platform/sidecar/sidecar_program.h"
#include "skerry/service/service.h"

namespace skerry::platform {

skerry::kafka::ConnectionOptions kafka_connection_of(const Service& app);

/// INVALID_ARGUMENT unless the text is a JSON object.
Result<> check_config_document(const std::string& text);

class Sidecar {
 public:
  /// `app` and `settings` must outlive this object.
  Sidecar(Service& app, const SidecarSettings& settings);

  SidecarProgram& program() { return program_; }

 private:
  Task<> start();
  Task<> watch();
  Task<> deliver_events();
  Task<> stop();

  Service& app_;
  const SidecarSettings& settings_;
  SidecarProgram program_;
  LoopbackApi api_;
};

}  // namespace skerry::platform
