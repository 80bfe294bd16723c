// SPDX-License-Identifier: Apache-2.0
//
// All instances share one process, and so the user's global variables. GlobalsWatch has the report name those that
// hold an instance's state.
#pragma once

#include <set>
#include <span>
#include <string>
#include <vector>

#include "platform/simulator_engine/stage/stage.h"

namespace skerry::platform::simulator {

class GlobalsWatch {
 public:
  explicit GlobalsWatch(Stage& stage);

  /// Takes each change since the last call for the work of the node, which may be null.
  void look(const Node* node);
  /// An object of one instance, at which no global variable should point.
  void note_own(const void* object) { own_objects_.insert(object); }

 private:
  struct Variable {
    std::string name;
    std::span<const std::byte> memory;
    std::vector<std::byte> seen;
    int changes = 0;
  };

  Stage& stage_;
  std::vector<Variable> variables_;
  std::set<const void*> own_objects_;
};

}  // namespace skerry::platform::simulator
