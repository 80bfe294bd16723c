// SPDX-License-Identifier: Apache-2.0
//
// How the parts of a move tell the operator what they do.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "skerry/base/error.h"

namespace skerry::platform::data_move {

struct Report {
  /// What has been done, or would be.
  std::function<void(const std::string&)> line;
  /// What stays behind, or needs the operator's attention.
  std::function<void(const std::string&)> note;
};

/// "1 table", "2 tables"
inline std::string counted(std::integral auto count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

}  // namespace skerry::platform::data_move
