// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/stage/sockets.h"

#include <algorithm>

namespace skerry::platform::gateway {

void check_socket_address(Fields& fields, std::string_view key, std::string_view address) {
  if (!is_socket_url(address)) return;
  const std::string_view path = address.substr(net::kUnixPrefix.size());
  const auto may_name_it = [&](const std::string& remote) {
    return key == "url" ? remote == "routes" || remote == "defaults" : remote == "upstreams";
  };
  if (std::ranges::any_of(fields.rules().remote_keys, may_name_it)) {
    fields.refuse(key,
                  "a document from the registry cannot name the gateway's sockets; move this setting to the project "
                  "file, or set registry_config.allow_local_references there");
  } else if ((!path.starts_with('/') && !path.starts_with("${")) || path.contains(":/")) {
    fields.refuse(key, "expected an absolute path, such as unix:/run/app.sock");
  } else if (const Result<net::Address> usable = net::Address::from_path(path); !usable) {
    fields.refuse(key, usable.error().message());
  }
}

}  // namespace skerry::platform::gateway
