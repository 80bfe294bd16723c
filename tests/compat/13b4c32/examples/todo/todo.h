// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "skerry/service/service.h"

struct Todo {
  std::string id;
  std::string owner;
  std::string title;
  bool done = false;
  static constexpr std::array<std::string_view, 2> kRequiredFields{"owner", "title"};
};
BOOST_DESCRIBE_STRUCT(Todo, (), (id, owner, title, done))

/// Published to the topic "todos".
struct TodoCompleted {
  std::string owner;
  std::string title;
};
BOOST_DESCRIBE_STRUCT(TodoCompleted, (), (owner, title))

void set_up_todo(skerry::Service& app);
