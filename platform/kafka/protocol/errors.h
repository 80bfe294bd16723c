// SPDX-License-Identifier: Apache-2.0
//
// Carries Kafka error codes in an Error. Components fail with `kafka_error`; the request handler calls `error_code_of`,
// which also maps any other Error to the closest code.
//
//   co_await kafka_error(ErrorCode::kInvalidPartitions, "{} partitions are too many", count);
//   ...
//   response.error_code = error_code_of(result.error());
#pragma once

#include <string>
#include <utility>

#include "platform/kafka/protocol/error_code.h"
#include "skerry/base/error.h"

namespace skerry::platform::kafka::protocol {

/// Creates an Error for a Kafka code, with the closest canonical code.
Error make_kafka_error(ErrorCode code, std::string message);
template <class... Args>
Error kafka_error(ErrorCode code, fmt::format_string<Args...> format, Args&&... args) {
  return make_kafka_error(code, fmt::format(format, std::forward<Args>(args)...));
}

/// True for an Error that was made with this code.
bool is_kafka_error(const Error& error, ErrorCode code);

/// Returns the Error's Kafka code, or the closest match if it has none. Never kNone.
ErrorCode error_code_of(const Error& error);

}  // namespace skerry::platform::kafka::protocol
