// SPDX-License-Identifier: Apache-2.0
//
// A text that is in the file of every program that defines a job, and in no other service. It tells `skerry dev` that
// the program must not sleep, without starting it. Do not change it, and do not use it in the library's sources.
#pragma once

namespace skerry::internal {

inline constexpr const char* kJobsMark = "@(#) this program has Skerry jobs";

}  // namespace skerry::internal
