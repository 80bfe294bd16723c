// SPDX-License-Identifier: Apache-2.0
//
// Routes that publish CloudEvents to a topic instead of forwarding.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {

struct PublishSettings {
  std::string topic;
  std::string type = {};
  std::string source = "gateway";
  ByteSize max_body_bytes{4 << 20};
  std::map<std::string, std::string> from_headers = {};

  static Result<PublishSettings> parse(std::string_view text) { return PublishSettings{.topic = std::string(text)}; }
  void declare(Fields& fields);
};

Result<StagePtr> make_publish_stage(Setup& setup, const PublishSettings& settings);

}  // namespace skerry::platform::gateway
