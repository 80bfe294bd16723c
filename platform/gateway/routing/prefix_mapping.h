// SPDX-License-Identifier: Apache-2.0
//
// PrefixMapping translates paths between a client and an application that the gateway serves below another prefix.
// Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "skerry/http/headers.h"

namespace skerry::platform::gateway {

/// No prefix has a trailing slash, so the root is empty.
struct PrefixMapping {
  /// The prefix that the upstream sees.
  std::string_view inner;
  /// The prefix of the client's request that it replaces.
  std::string matched;
  /// What the upstream was told in X-Forwarded-Prefix, if anything. Its paths below that are already the client's.
  std::string announced = {};
  /// Whether the same holds for a Location below `matched`.
  bool knows_prefix = false;

  /// Precondition: the target starts with `matched`.
  std::string to_upstream(std::string_view target) const;
  void restore_location(http::Headers& response) const;
  void restore_cookie_paths(http::Headers& response) const;

 private:
  /// Nullopt if the path is to stay as it is.
  std::optional<std::string> to_client(std::string_view path) const;
  std::string with_client_path(std::string_view cookie) const;
};

}  // namespace skerry::platform::gateway
