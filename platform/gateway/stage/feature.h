// SPDX-License-Identifier: Apache-2.0
//
// A Feature joins settings to the stages that implement them. Its source file defines one function, which features.cc
// lists:
//
//   Feature mirror_feature() { return {.route_settings = section<MirrorKeys>, .route_stage = make_mirror_stage}; }
#pragma once

#include <utility>

#include "platform/gateway/stage/explaining.h"
#include "platform/gateway/stage/setup.h"
#include "platform/gateway/stage/stage.h"
#include "platform/settings/fields.h"

namespace skerry::platform::gateway {

/// Every member is optional. A stage factory returns null if the settings do not call for the stage.
struct Feature {
  /// The keys that the feature adds to the `gateway` mapping, and to each route.
  void (*gateway_settings)(Fields&, Sections&) = nullptr;
  void (*route_settings)(Fields&, Sections&) = nullptr;
  /// Runs before all route stages, and also sees requests that match no route.
  Result<StagePtr> (*gateway_stage)(Setup&) = nullptr;
  /// The route and its settings outlive the stage.
  Result<StagePtr> (*route_stage)(Setup&, const Route&) = nullptr;
  /// Configures the client-facing server from the gateway-wide settings. Called once: a change needs a restart.
  Result<> (*listener)(const Sections&, http::ServerOptions&) = nullptr;
  /// Set in features.cc.
  StageLabel label = {};
};

/// Declares the keys of T, and stores a T if the document sets any of them.
template <class T>
void section(Fields& fields, Sections& sections) {
  T settings{};
  if (fields.include(settings)) sections.set(std::move(settings));
}

}  // namespace skerry::platform::gateway
