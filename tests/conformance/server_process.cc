// SPDX-License-Identifier: Apache-2.0
#include "tests/conformance/server_process.h"

#include <csignal>
#include <string_view>

namespace skerry::conformance {
namespace {

// "ready: registry http://127.0.0.1:2379, admin http://127.0.0.1:40000"
constexpr std::string_view kReady = "\nready: ";
constexpr std::string_view kScheme = "http://";
constexpr int kStopLimitMs = 100'000;

// Returns an empty string until the output holds the whole ready line.
std::string announced_endpoint(const std::string& output) {
  const std::string lines = '\n' + output;
  const std::size_t line = lines.find(kReady);
  if (line == std::string::npos || lines.find('\n', line + 1) == std::string::npos) return "";
  std::string endpoint = lines.substr(lines.find(' ', line + kReady.size()) + 1);
  endpoint.resize(endpoint.find(','));
  if (endpoint.starts_with(kScheme)) endpoint.erase(0, kScheme.size());
  return endpoint;
}

}  // namespace

ServerProcess::ServerProcess(const std::string& server, const std::string& data_directory) {
  process_.start({SKERRY_PROGRAM, server, "--data", data_directory, "--listen", "127.0.0.1:0"}, logs_.path("log"));
  process_.wait_until([this] {
    endpoint_ = announced_endpoint(process_.log());
    return !endpoint_.empty();
  });
}

// ChildProcess::kill() would wait, and is not thread-safe.
void ServerProcess::kill() {
  if (process_.is_running()) ::kill(process_.pid(), SIGKILL);
}

int ServerProcess::stop() {
  process_.ask_to_stop();
  if (!process_.ends_within(kStopLimitMs)) process_.kill();
  return process_.exit_code();
}

}  // namespace skerry::conformance
