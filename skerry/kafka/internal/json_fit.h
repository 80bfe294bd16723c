// SPDX-License-Identifier: Apache-2.0
//
// Recognizes JSON that has nothing to do with the struct that is to hold it, for events and for queue tasks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace skerry::kafka::internal {

/// Whether the wrappers that Kafka Connect, Debezium and structured CloudEvents put around their data are refused.
enum class Envelopes : std::uint8_t { kUnchecked, kRefused };

/// Returns the problem if the object has fields and none is known, or if it is an envelope that the struct does not
/// describe. Malformed data is left to the parser.
std::optional<std::string> json_misfit(std::string_view json, const std::function<bool(std::string_view)>& is_known,
                                       Envelopes envelopes);

}  // namespace skerry::kafka::internal
