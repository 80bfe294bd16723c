// SPDX-License-Identifier: Apache-2.0
//
// UnhandledMessages notices the consumer that has fallen silent: messages keep being sent to a destination, and none is
// handled any more. A worker that hangs finishes no span, and only Kafka tells the platform its backlog. Thread-safe.
#pragma once

#include <cstddef>
#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "platform/collector/metrics/series_storage.h"
#include "platform/collector/traces/store/trace_store.h"
#include "platform/watch/symptom_report.h"

namespace skerry::platform::collector {

/// Beyond it, the destination that was handled longest ago gives way.
inline constexpr std::size_t kMaxWatchedDestinations = 2'000;

class UnhandledMessages {
 public:
  void add(const OtlpTraceRequest& request, Timestamp now);
  /// Those whose oldest message has waited for `patience`, and far longer than any has before.
  std::vector<SilentConsumer> find(Timestamp now, Timestamp patience);

 private:
  struct Destination {
    std::string consumer;
    std::size_t handled = 0;
    Timestamp handled_at = 0;
    Timestamp longest_wait = 0;
    /// The messages that were sent since.
    std::size_t waiting = 0;
    Timestamp first_sent = 0;
    Timestamp last_sent = 0;
    bool is_silent = false;
  };

  void add_handled(const std::string& name, const std::string& service, Timestamp end);

  std::mutex mutex_;
  std::map<std::string, Destination> destinations_;
};

}  // namespace skerry::platform::collector
