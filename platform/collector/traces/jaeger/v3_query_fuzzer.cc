// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the query string of a search in Jaeger's v3 API.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "platform/collector/traces/jaeger/jaeger_v3.h"
#include "skerry/base/check.h"
#include "skerry/http/uri.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::collector;
  const auto parameters = skerry::http::Query::parse(std::string_view(reinterpret_cast<const char*>(data), size));
  if (!parameters) return 0;
  const skerry::Result<TraceQuery> query = parse_v3_query(parameters->parameters());
  if (!query) return 0;
  SKERRY_CHECK(query->limit >= 1 && query->limit <= kMaxTracesPerQuery, "the limit is in range");
  SKERRY_CHECK(query->start_from <= query->start_to, "the times are in order");
  return 0;
}
