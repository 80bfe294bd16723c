// SPDX-License-Identifier: Apache-2.0
//
// Saves what can be saved of an export request that protobuf's parsers would refuse as a whole. A record is a span, a
// log record or a data point. The functions work on the encoded request, and are pure.
#pragma once

#include <google/protobuf/descriptor.h>

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::platform::collector {

/// A JSON request with more records is not searched for the bad ones, because each is parsed on its own.
inline constexpr std::size_t kMaxCheckedJsonRecords = 65'536;

struct RepairedExport {
  std::string bytes;
  /// The number of malformed records that were left out.
  std::size_t dropped_records = 0;
};

/// Replaces invalid UTF-8 with U+FFFD, and leaves out malformed records. Fails with RESOURCE_EXHAUSTED if the parsed
/// request would take more than `max_parsed_bytes` of memory, and with INVALID_ARGUMENT if it is malformed elsewhere.
Result<RepairedExport> repair_protobuf_export(std::string_view bytes, const google::protobuf::Descriptor& type,
                                              std::size_t max_parsed_bytes);

/// Replaces invalid UTF-8 and unpaired surrogates with U+FFFD, turns an `intValue` that is too large into a
/// `doubleValue`, and leaves out the records that `is_valid` refuses. Other mistakes stay.
using JsonRecordCheck = std::function<bool(std::string_view record, const google::protobuf::Descriptor& type)>;
RepairedExport repair_json_export(std::string_view text, const google::protobuf::Descriptor& type,
                                  const JsonRecordCheck& is_valid);

}  // namespace skerry::platform::collector
