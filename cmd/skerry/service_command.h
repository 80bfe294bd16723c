// SPDX-License-Identifier: Apache-2.0
//
// What `skerry sidecar` and `skerry triggers` share. Both are Services, so they parse their own command lines and take
// every option of a service.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "platform/child/process.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/service/internal/embedding.h"

namespace skerry::cmd {

inline constexpr int kUsageError = 2;

inline bool asks_for_help(const std::vector<std::string>& arguments) {
  return std::ranges::any_of(arguments, [](const std::string& word) { return word == "--help" || word == "-h"; });
}

inline int refuse_usage(std::string_view command, std::string_view problem) {
  print_to(stderr, "skerry {}: {}\n", command, problem);
  return kUsageError;
}

inline skerry::internal::Embedding process_embedding(std::string_view command, std::vector<std::string> arguments) {
  return {
      .arguments = std::move(arguments),
      .environment = platform::this_environment(),
      .on_failure = [command](const Error& error) { print_to(stderr, "skerry {}: {}\n", command, error.message()); },
      .owns_process = true};
}

}  // namespace skerry::cmd
