// SPDX-License-Identifier: Apache-2.0
//
// OpenTelemetry's sampling threshold, as in `tracestate: ot=th:c`, says how many requests a span stands for. Span
// metrics multiply by that number, so a client must not be able to set it.
#pragma once

#include <string>
#include <string_view>

namespace skerry::platform::gateway {

/// Keeps all other entries of the trace state, which need not be valid.
std::string without_sampling_threshold(std::string_view trace_state);

}  // namespace skerry::platform::gateway
