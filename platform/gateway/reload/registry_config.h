// SPDX-License-Identifier: Apache-2.0
//
// The settings that make a gateway follow a document in the registry (live_gateway.h).
#pragma once

#include "platform/settings/fields.h"
#include "skerry/config/config_key.h"

namespace skerry::platform::gateway {

struct RegistryConfigSettings {
  config::ConfigKey key{.group = "skerry", .data_id = "gateway"};
  bool allow_local_references = false;

  void declare(Fields& fields) {
    fields.add("namespace", key.namespace_, "The document's configuration namespace.");
    fields.add("group", key.group, "The document's configuration group.");
    fields.add("data_id", key.data_id, "The document's name in that group.");
    fields.add("allow_local_references", allow_local_references,
               "Whether the document may use the gateway's files and environment variables.");
  }
  Result<> validate() const { return key.validate(); }
};

struct RegistryConfigKeys {
  std::optional<RegistryConfigSettings> registry_config;

  void declare(Fields& fields) {
    fields.add(
        "registry_config", registry_config,
        "Follows a document in the registry, whose keys replace the file's. Whoever can write it controls all traffic. "
        "The gateway is ready once it has applied the document or found none. It keeps the document during an outage, "
        "and if the registry loses its data. With `platform.config`, the document is in that centre.");
  }
};

}  // namespace skerry::platform::gateway
