// SPDX-License-Identifier: Apache-2.0
//
// Serializes a Kafka record for a database column (skerry/events/stored_record.proto).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"
#include "skerry/kafka/record.h"

namespace skerry::events::internal {

std::string store_record(const kafka::Record& record);
/// DATA_LOSS for bytes that store_record did not write.
Result<kafka::Record> load_record(std::string_view bytes);
/// For a reader that must go on with the other rows of the table: logs the error instead.
std::optional<kafka::Record> load_or_report(std::string_view bytes, std::string_view table);

/// Stands for a key in indexes, for which the key itself may be too long. Part of the stored format.
std::int64_t key_hash(std::string_view key);

}  // namespace skerry::events::internal
