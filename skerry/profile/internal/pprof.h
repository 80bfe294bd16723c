// SPDX-License-Identifier: Apache-2.0
//
// pprof's file format: the message perftools.profiles.Profile, compressed with gzip. It is written from its field
// numbers, because a program that links the generated message of that name could not also link Skerry's.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/profile/internal/profile.h"

namespace skerry::profile {

/// The size of a file, and of its message after decompression.
inline constexpr std::size_t kMaxPprofBytes = std::size_t{16} << 20;
inline constexpr std::string_view kPprofContentType = "application/octet-stream";

/// A sample's route becomes its label `route`.
std::string to_pprof(const Profile& profile);

/// Also accepts a message without gzip. Keeps the first four types, and no label but `route`. Fails with
/// INVALID_ARGUMENT.
Result<Profile> from_pprof(std::string_view file);

}  // namespace skerry::profile
