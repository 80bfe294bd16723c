// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the reading of a program's output. The record must be valid protobuf, because one string that is not UTF-8
// would make the collector refuse the whole batch.
#include <opentelemetry/proto/logs/v1/logs.pb.h>

#include <cstdint>
#include <string_view>

#include "platform/terminal/printed_log.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  opentelemetry::proto::logs::v1::LogRecord record;
  skerry::platform::read_printed_log(std::string_view(reinterpret_cast<const char*>(data), size), "order", {}, record);
  SKERRY_CHECK(record.has_body(), "every line has a message");
  SKERRY_CHECK(record.ParseFromString(record.SerializeAsString()), "the record is valid protobuf");
  return 0;
}
