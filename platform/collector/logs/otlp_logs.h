// SPDX-License-Identifier: Apache-2.0
//
// Stores the records of an OTLP export request as log lines. Nested attributes become fields with dotted keys, and so
// do the members of a body that is a map. The scope's name and the event name become fields too.
#pragma once

#include <string_view>

#include "platform/collector/logs/log_store.h"

namespace opentelemetry::proto::collector::logs::v1 {
class ExportLogsServiceRequest;
}

namespace skerry::platform::collector {

inline constexpr std::string_view kScopeNameField = "otel.scope.name";
/// Resource attributes beyond this size are dropped, and the source gets the attribute kTruncatedField.
inline constexpr std::size_t kMaxLogSourceBytes = 32 * 1024;

/// Blocks on file I/O.
LogAppendOutcome append_otlp_logs(LogStore& store,
                                  const opentelemetry::proto::collector::logs::v1::ExportLogsServiceRequest& request);

}  // namespace skerry::platform::collector
