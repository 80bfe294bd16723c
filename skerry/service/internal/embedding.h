// SPDX-License-Identifier: Apache-2.0
//
// What a Service needs to run inside another program, such as a test.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "skerry/async/task.h"
#include "skerry/base/error.h"
#include "skerry/http/message.h"
#include "skerry/telemetry/log.h"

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
  /// For a simulation: replaces standard output, whose writer is a thread.
  std::function<std::unique_ptr<telemetry::LogSink>()> make_log_sink = nullptr;
  /// For a simulation: run() passes its main task to this function and returns, instead of starting a runtime.
  std::function<void(std::function<Task<>()>)> take_main_task = nullptr;
  /// For a simulation: gets the address of the database when that is created.
  std::function<void(const void*)> on_database = nullptr;
  /// For a simulation: takes each request for a route or a unary method, with the name of its span, and may pass it on.
  std::function<Task<http::Response>(http::Request&&, std::string name, const http::Handler& serve)> intercept =
      nullptr;
  /// For a test: returns the handler that replaces the ApiClient's server, or null.
  std::function<http::Handler(const std::string& name)> mock_of_api = nullptr;
};

}  // namespace skerry::internal
