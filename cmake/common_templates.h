// SPDX-License-Identifier: Apache-2.0
//
// Part of the precompiled headers: uses the templates that most sources use, so that they are instantiated only once.
// Nothing calls these functions, so no code is generated for them.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/async/race.h"
#include "skerry/async/task.h"
#include "skerry/http/message.h"

namespace skerry::precompiled {

template <class T>
Task<T> use_task(Task<T> first, Task<T> second) {
  Result<T> result = co_await std::move(first).result();
  if (!result) co_return result.error();
  co_return co_await std::move(second);
}

template <class T>
void use_value(T value) {
  const T& constant = value;
  std::vector<T> list{value};
  list.push_back(constant);
  list.push_back(T(value));
  std::ranges::sort(list);
  std::map<std::string, T> map;
  map[""] = value;
  std::set<T> set;
  set.insert(constant);
  (void)(fmt::format("{}", value) + fmt::format("{}", constant) + fmt::format("{}", fmt::join(list, "")));
  (void)&use_task<T>;
}

inline Task<> use_all(Task<> first, Task<> second) {
  use_value(std::string());
  use_value(std::string_view());
  use_value(std::int64_t());
  use_value(std::size_t());
  use_value(0);
  use_value(0.0);
  (void)&use_task<bool>;
  (void)&use_task<http::Response>;
  co_await race(std::move(first), std::move(second));
}

}  // namespace skerry::precompiled
