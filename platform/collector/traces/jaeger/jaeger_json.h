// SPDX-License-Identifier: Apache-2.0
//
// Pure functions that serialise stored spans as responses of Jaeger's HTTP query API, which the Jaeger UI and clients
// read. Every response has the envelope {"data", "total", "limit", "offset", "errors"}.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "platform/collector/traces/store/stored_span.h"
#include "platform/collector/traces/store/trace_query.h"
#include "skerry/base/json_writer.h"

namespace skerry::platform::collector {

/// Response for /api/traces and /api/traces/{id}.
std::string jaeger_traces(const std::vector<StoredTrace>& traces, std::size_t limit);
/// Response for /api/services.
std::string jaeger_services(const std::vector<std::string>& services);
/// Response for /api/services/{service}/operations: names only.
std::string jaeger_operation_names(const std::vector<Operation>& operations);
/// Response for /api/operations: names and kinds, filtered by `kind` if it is not empty.
std::string jaeger_operations(const std::vector<Operation>& operations, std::string_view kind);
/// Response for /api/dependencies.
std::string jaeger_dependencies(const std::vector<ServiceCall>& calls);
/// Finishes a response whose payload was written under the "data" key of the top-level object in `json`.
void end_jaeger_envelope(JsonWriter& json, std::size_t total, std::size_t limit);
/// An error response without data, for HTTP status 400 and above.
std::string jaeger_error(int status, std::string_view message);

}  // namespace skerry::platform::collector
