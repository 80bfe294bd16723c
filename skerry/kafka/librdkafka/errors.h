// SPDX-License-Identifier: Apache-2.0
//
// Maps Kafka and librdkafka errors to Error: a canonical code, a message that says what to do next, and the details
// "kafka_error" (librdkafka's name for the error) and "retry" ("yes" if the same call may succeed later).
#pragma once

#include <string_view>

#include "skerry/base/error.h"
#include "skerry/kafka/librdkafka/library.h"

namespace skerry::kafka::internal {

/// `code` is an rd_kafka_resp_err_t other than "no error". `what` describes the operation. `reason`, if set, replaces
/// librdkafka's generic message for the code.
Error to_error(int code, std::string_view what, std::string_view reason = {});
Error to_error(const ErrorPtr& error, std::string_view what);

/// Marks the error as retryable or not.
Error with_retry(Error error, bool retry);

}  // namespace skerry::kafka::internal
