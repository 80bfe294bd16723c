// SPDX-License-Identifier: Apache-2.0
//
// What a sampler has found, before its addresses have names.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "skerry/profile/internal/profile.h"

namespace skerry::profile {

/// Refers to the sampler's table.
struct RawSample {
  std::span<const std::uintptr_t> code;
  std::string_view route;
  Profile::Values values;
};

}  // namespace skerry::profile
