// SPDX-License-Identifier: Apache-2.0
//
// TargetTemplate builds the target of a rewrite or a redirect, such as "/v2/users/{id}". Its variables are the route's
// path parameters, {rest} (the path below the prefix, without the leading slash), {path} and {host}.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "platform/gateway/route.h"
#include "platform/gateway/routing/path_regex.h"
#include "skerry/http/head.h"

namespace skerry::platform::gateway {

class TargetTemplate {
 public:
  /// Fails with INVALID_ARGUMENT for an unknown variable or a character that a URL cannot have.
  static Result<TargetTemplate> make(std::string_view text, const Route& route);

  /// `request` must match the route. In a path, a value keeps the client's encoding, or gets the canonical one if it is
  /// a group of an expression; elsewhere it is fully encoded. `query` is appended to the template's own.
  std::string expand(const http::RequestHead& request, std::string_view query) const;

 private:
  enum class Source : std::uint8_t { kSegment, kRest, kPath, kHost, kGroup };
  struct Variable {
    std::string text_before;
    Source source = Source::kSegment;
    /// How many segments precede a kSegment or kRest.
    std::size_t skipped = 0;
    bool is_encoded = false;
    std::string group = {};
  };
  std::vector<Variable> variables_;
  std::string text_after_;
  std::shared_ptr<const PathRegex> regex_;
};

}  // namespace skerry::platform::gateway
