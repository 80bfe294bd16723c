// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/mcp/mcp_command.h"

#include <csignal>
#include <cstdio>
#include <optional>
#include <string>
#include <utility>

#include "platform/mcp/mcp_server.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

// Returns nullopt at the end of the input. Keeps one byte more than a message may have, so that it is refused.
std::optional<std::string> read_message_line() {
  std::string line;
  for (int c = std::getchar(); c != '\n'; c = std::getchar()) {
    if (c == EOF) return line.empty() ? std::nullopt : std::optional(line);
    if (line.size() <= platform::kMaxMcpMessageBytes) line += static_cast<char>(c);
  }
  return line;
}

}  // namespace

int serve_mcp(const platform::DashboardArguments& arguments) {
  std::signal(SIGPIPE, SIG_IGN);
  // The dashboard is looked up for every call, so the assistant may start before `skerry dev` and outlive it.
  const platform::ReadApi read = [&arguments](std::string target) {
    return platform::call_dashboard(arguments, "GET", std::move(target));
  };
  while (const std::optional<std::string> line = read_message_line()) {
    Runtime runtime({.workers = 1});
    const Result<std::string> response = runtime.run([&] { return platform::answer_mcp(*line, read); });
    if (!response) print_to(stderr, "skerry mcp: {}\n", response.error().message());
    if (!response || (!response->empty() && !print_to(stdout, "{}\n", *response))) return 1;
  }
  return 0;
}

}  // namespace skerry::cmd
