// SPDX-License-Identifier: Apache-2.0
//
// ConfigKey locates a configuration in the registry: /skerry/config/{namespace}/{group}/{data_id}. Namespace and group
// are two levels of isolation, as in Nacos. By convention, a service uses the application's name as the group and its
// own name as the data id.
//
//   config::ConfigKey key{.group = "shop", .data_id = "order"};
//   key.path();      // "/skerry/config/public/shop/order"
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::config {

inline constexpr std::string_view kConfigRoot = "/skerry/config/";

struct ConfigKey {
  std::string namespace_ = "public";
  std::string group;
  std::string data_id;

  /// Returns the registry key. Precondition: validate() succeeds.
  std::string path() const;
  /// Fails with INVALID_ARGUMENT if a part is empty, exceeds 255 bytes, or contains a slash or a control character. The
  /// error names the part.
  Result<> validate() const;
  /// Parses a registry key. Fails with INVALID_ARGUMENT if `path` has another form.
  static Result<ConfigKey> parse(std::string_view path);
  friend bool operator==(const ConfigKey&, const ConfigKey&) = default;
};

}  // namespace skerry::config
