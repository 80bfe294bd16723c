// SPDX-License-Identifier: Apache-2.0
//
// Pure functions for version 3 of Jaeger's HTTP query API, which returns spans in OTLP's JSON.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/traces/store/stored_span.h"
#include "platform/collector/traces/store/trace_query.h"
#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// Reads the parameters of /api/v3/traces and /api/v3/trace-summaries, in camelCase or snake_case. Fails with
/// INVALID_ARGUMENT, which names the parameter.
Result<TraceQuery> parse_v3_query(const QueryParameters& parameters);

std::string v3_services(const std::vector<std::string>& services);
/// Filters by `kind` if it is not empty.
std::string v3_operations(const std::vector<Operation>& operations, std::string_view kind);
std::string v3_traces(const std::vector<StoredTrace>& traces);
std::string v3_summaries(const std::vector<StoredTrace>& traces);
std::string v3_error(int status, std::string_view message);

}  // namespace skerry::platform::collector
