// SPDX-License-Identifier: Apache-2.0
#include "skerry/telemetry/internal/process_logger.h"

#include <mutex>
#include <shared_mutex>
#include <vector>

namespace skerry::telemetry::internal {
namespace {

struct ProcessLoggers {
  std::shared_mutex mutex;
  std::vector<Logger*> all;
};

ProcessLoggers& process_loggers() {
  static auto* const loggers = new ProcessLoggers();  // tidy: allow(new) such a thread may outlive main
  return *loggers;
}

}  // namespace

ProcessLogger::ProcessLogger(Logger& logger) : logger_(logger) {
  const std::lock_guard lock(process_loggers().mutex);
  process_loggers().all.push_back(&logger_);
}

ProcessLogger::~ProcessLogger() {
  const std::lock_guard lock(process_loggers().mutex);
  std::erase(process_loggers().all, &logger_);
}

void ProcessLogger::write(LogLevel level, std::string_view message, std::initializer_list<Field> fields) {
  ProcessLoggers& loggers = process_loggers();
  const std::shared_lock lock(loggers.mutex);
  if (!loggers.all.empty()) loggers.all.front()->write(level, message, fields);
}

}  // namespace skerry::telemetry::internal
