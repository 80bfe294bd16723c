// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <string>

#include "skerry/base/rules.h"
#include "skerry/service/service.h"

struct Todo {
  std::string id;
  std::string owner;
  std::string title;
  bool done = false;
  static constexpr auto kRules = skerry::rules(skerry::field(&Todo::id).defaulted());
};
BOOST_DESCRIBE_STRUCT(Todo, (), (id, owner, title, done))

/// Published to the topic "todos".
struct TodoCompleted {
  std::string owner;
  std::string title;
};
BOOST_DESCRIBE_STRUCT(TodoCompleted, (), (owner, title))

void set_up_todo(skerry::Service& app);
