// SPDX-License-Identifier: Apache-2.0
//
// AccessLogWriter collects lines in a bounded buffer and writes them in batches on the blocking pool, so a slow disk or
// reader never delays a request. Lines that do not fit, or cannot be written, are dropped and counted. Thread-safe.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>

#include "platform/gateway/access_log/log_file.h"
#include "platform/gateway/stage/component.h"
#include "skerry/async/sync.h"
#include "skerry/telemetry/metrics.h"

namespace skerry::platform::gateway {

class AccessLogWriter final : public Component {
 public:
  AccessLogWriter(const LogFileOptions& file, std::uint64_t max_buffered_bytes, telemetry::Metrics& metrics);

  /// `line` ends with its only line feed.
  void write(std::string_view line);

  /// Writes the remaining lines when it is cancelled.
  Task<> run() override;
  void report(std::vector<MechanismState>& states) const override;

 private:
  Task<> write_batches();
  Task<> close();
  /// Runs on the blocking pool. Returns an error only when the previous batch succeeded.
  Result<> flush();

  const std::string name_;
  LogFile file_;
  telemetry::Counter dropped_;
  Event has_lines_;
  mutable std::mutex mutex_;
  /// 0 once the writer is closed.
  std::uint64_t max_buffered_bytes_;
  std::string buffer_;
  /// Why the last batch failed.
  std::string failure_;
};

}  // namespace skerry::platform::gateway
