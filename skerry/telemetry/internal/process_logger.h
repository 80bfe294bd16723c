// SPDX-License-Identifier: Apache-2.0
//
// A thread of another library works for no task, and so has no logger of its own.
#pragma once

#include "skerry/telemetry/log.h"

namespace skerry::telemetry::internal {

/// While it exists, log::write on such a thread goes to `logger`. Of several, the oldest counts.
class ProcessLogger {
 public:
  explicit ProcessLogger(Logger& logger);
  ~ProcessLogger();
  ProcessLogger(const ProcessLogger&) = delete;
  ProcessLogger& operator=(const ProcessLogger&) = delete;

  static void write(LogLevel level, std::string_view message, std::initializer_list<Field> fields);

 private:
  Logger& logger_;
};

}  // namespace skerry::telemetry::internal
