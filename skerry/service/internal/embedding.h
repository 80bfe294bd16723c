// SPDX-License-Identifier: Apache-2.0
//
// What a Service needs to run inside another program, such as a test.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/error.h"
#include "skerry/http/message.h"

namespace skerry::internal {

/// An embedded Service reads neither argv nor its options' environment variables, and leaves signals alone.
struct Embedding {
  /// Without the program's name.
  std::vector<std::string> arguments;
  std::map<std::string, std::string> environment;
  /// Receives the error that run() would otherwise print.
  std::function<void(const Error&)> on_failure;
  /// For a command of `skerry` that is a Service: it handles SIGINT and SIGTERM after all.
  bool owns_process = false;
  /// For the sidecar: takes every request of the service port, also gRPC calls, except /health and /ready.
  http::Handler proxy = nullptr;
  /// For the sidecar: with INVALID_ARGUMENT, rejects a version of a document that config_text() follows.
  std::function<Result<>(const std::string&)> check_text = nullptr;
  /// For a test: receives MemoryBroker::idle_time, if the service keeps queues in memory.
  std::function<void(std::function<Task<std::chrono::milliseconds>()>)> on_memory_queues = nullptr;
};

}  // namespace skerry::internal
