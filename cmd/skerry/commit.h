// SPDX-License-Identifier: Apache-2.0
//
// The commit that `skerry --version` prints. cmake/write_commit.cmake generates the definition.
#pragma once

namespace skerry::cmd {

/// The first twelve digits of the commit that the program was built from, or "" if the sources do not say.
const char* source_commit();

}  // namespace skerry::cmd
