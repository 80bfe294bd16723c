// SPDX-License-Identifier: Apache-2.0
//
// What a supervisor tells its successor about the processes that keep running through an upgrade of skerry. The two are
// different versions, so members may be added, but none may change its meaning.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "platform/child/process.h"
#include "skerry/base/json.h"

namespace skerry::platform {

struct HandedInstance {
  std::uint32_t number = 1;
  std::uint32_t version = 0;
  bool is_outdated = false;
  bool has_served = false;
  std::string id = {};
  std::uint16_t port = 0;
  /// Unset if the program has exited and is not restarted.
  std::optional<HandedProcess> process = {};
  /// Why it has exited, unless that was clean.
  std::string failure = {};
};
BOOST_DESCRIBE_STRUCT(HandedInstance, (), (number, version, is_outdated, has_served, id, port, process, failure))

struct HandedService {
  std::string name;
  bool is_stopped = false;
  std::optional<std::uint32_t> pinned = {};
  std::uint64_t restarts = 0;
  std::vector<HandedInstance> instances = {};
};
BOOST_DESCRIBE_STRUCT(HandedService, (), (name, is_stopped, pinned, restarts, instances))

}  // namespace skerry::platform
