// SPDX-License-Identifier: Apache-2.0
//
// The targets of a move, and the line of the project file that uses them. Does no I/O.
#pragma once

#include <string>

namespace skerry::platform::data_move {

/// A part whose target is empty stays where it is.
struct Targets {
  /// A URL, which may hold a password.
  std::string database = {};
  std::string kafka = {};
  std::string etcd = {};
};

/// `platform: {database: "...", kafka: "..."}`, with ${DATABASE_PASSWORD} in the place of a password.
std::string platform_line(const Targets& targets);

}  // namespace skerry::platform::data_move
