// SPDX-License-Identifier: Apache-2.0
//
// Imports the Kafka error helpers (protocol/errors.h) into the log's namespace.
#pragma once

#include "platform/kafka/protocol/errors.h"

namespace skerry::platform::kafka::log {

using protocol::ErrorCode;
using protocol::is_kafka_error;
using protocol::kafka_error;
using protocol::make_kafka_error;

}  // namespace skerry::platform::kafka::log
