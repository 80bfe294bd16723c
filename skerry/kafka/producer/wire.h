// SPDX-License-Identifier: Apache-2.0
//
// The producer's calls to librdkafka, and conversions to and from its types.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "skerry/base/result.h"
#include "skerry/kafka/librdkafka/library.h"
#include "skerry/kafka/librdkafka/settings.h"
#include "skerry/kafka/producer.h"

namespace skerry::kafka::internal {

/// Returns INVALID_ARGUMENT for invalid options.
Result<> check_options(const ProducerOptions& options);
Settings settings_of(const ProducerOptions& options);
/// For an idempotent producer that fails as a whole when a record fails, and whose records never expire.
Settings gapless_settings_of(ProducerOptions options);
/// The option, unless a property overrides it.
std::chrono::milliseconds delivery_timeout_of(const ProducerOptions& options);

/// Makes librdkafka fetch the topic's metadata now. Blocks until the response or the timeout, and returns
/// false for the latter.
bool look_up(rd_kafka_s* client, const std::string& topic, std::chrono::milliseconds limit);

/// Submits the record to librdkafka, which copies everything except `value` (record.value is ignored). `value` must
/// stay valid until the delivery report, which carries `opaque`. Returns null on success.
ErrorPtr produce(rd_kafka_s* client, const Record& record, std::optional<std::string>& value, void* opaque);

/// Converts a delivery report. `fatal` is the instance's fatal error, if any, in which case librdkafka discards unsent
/// records.
Result<Delivery> to_delivery(const rd_kafka_message_s& message, const std::optional<Error>& fatal);

}  // namespace skerry::kafka::internal
