// SPDX-License-Identifier: Apache-2.0
//
// The well-known formats of strings and bytes, as protovalidate defines them.
#pragma once

#include <functional>
#include <span>
#include <string_view>

namespace skerry::grpc::validation {

struct Format {
  /// Such as "string.email".
  std::string_view rule;
  /// Follows the word "expected".
  std::string_view description;
  std::function<bool(std::string_view)> accepts;
};

std::span<const Format> formats();

}  // namespace skerry::grpc::validation
