// SPDX-License-Identifier: Apache-2.0
//
// Parses the stream selector and the stages of a LogQL log query.
#pragma once

#include "platform/collector/logs/loki/log_pipeline.h"
#include "platform/collector/logs/loki/logql_scanner.h"

namespace skerry::platform::collector {

LogPipeline read_stream_selector(LogqlScanner& in);
/// Adds stages for as long as there are any. Returns true if they end with `| unwrap`, which it has then read.
bool read_log_stages(LogqlScanner& in, LogPipeline& pipeline);

}  // namespace skerry::platform::collector
