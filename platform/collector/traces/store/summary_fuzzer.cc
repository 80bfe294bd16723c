// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the parts of a segment's summary, with a correct checksum. Whatever decodes must survive encoding.
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "platform/collector/traces/store/segment_summary.h"
#include "skerry/base/byte_order.h"
#include "skerry/base/check.h"
#include "skerry/base/encoding.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::collector;
  std::string part(reinterpret_cast<const char*>(data), size);
  decode_summary_header(part);
  skerry::append_integer(part, skerry::crc32c(part));
  const skerry::telemetry::TraceId id;
  summary_may_hold_any(part, {&id, 1});
  const std::optional<SegmentSummary> summary = decode_summary(part);
  if (!summary) return 0;
  const std::string file = encode_summary(*summary, SpanIndex());
  const std::string_view contents = std::string_view(file).substr(kSummaryHeaderBytes + *decode_summary_header(file));
  SKERRY_CHECK(decode_summary(contents) == summary, "a summary survives encoding");
  return 0;
}
