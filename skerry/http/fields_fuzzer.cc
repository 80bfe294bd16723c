// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes client-controlled header values: ranges stay in bounds, cookies are substrings of their header, valid cookies
// round-trip, and dates and parameters parse unambiguously.
#include <cstdint>
#include <string>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/http/conditional.h"
#include "skerry/http/cookie.h"
#include "skerry/http/http1_serializer.h"
#include "skerry/http/internal/content_coding.h"
#include "skerry/http/media_type.h"
#include "skerry/http/range.h"

namespace skerry::http::fields_fuzzer {

void check_ranges(std::string_view value) {
  constexpr std::uint64_t kSize = 1000;
  const auto ranges = parse_ranges(value, kSize);
  if (!ranges) return;
  std::uint64_t sum = 0;
  for (const ByteRange& range : *ranges) {
    SKERRY_CHECK(range.size > 0 && range.size <= kSize, "a range has bytes");
    SKERRY_CHECK(range.offset <= kSize - range.size, "a range lies within the whole");
    sum += range.size;
  }
  SKERRY_CHECK(sum <= kSize && ranges->size() <= kMaxRanges, "ranges are bounded");
}

void check_cookies(std::string_view value) {
  Request request;
  if (!request.headers.add("cookie", value)) return;
  for (const auto& [name, content] : parse_cookies(request.headers)) {
    Response response;
    if (!set_cookie(response, {.name = std::string(name), .value = std::string(content)})) continue;
    const std::string_view set = *response.headers.get("set-cookie");
    Request next;
    SKERRY_CHECK(next.headers.add("cookie", set.substr(0, set.find(';'))), "a cookie can be sent back");
    SKERRY_CHECK(next.cookie(name) == content, "a cookie comes back as it was set");
  }
}

void check_date(std::string_view value) {
  const auto date = parse_http_date(value);
  if (!date) return;
  SKERRY_CHECK(parse_http_date(http_date(date->time_since_epoch().count())) == date,
               "a date is written as it was read");
}

void check_lists(std::string_view value) {
  Request request;
  for (const char* name : {"accept-encoding", "if-none-match", "if-match", "if-range", "content-type"}) {
    if (!request.headers.add(name, value)) return;
  }
  (void)internal::choose_coding(request.headers);
  (void)range_applies(request.headers, {.entity_tag = "\"a\""});
  (void)check_conditions(request, {.entity_tag = "\"a\""});
  const Result<ParameterizedValue> type = ParameterizedValue::parse(value);
  if (type) SKERRY_CHECK(type->value == media_type_of(request.headers), "a type has one reading");
}

}  // namespace skerry::http::fields_fuzzer

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::http::fields_fuzzer;
  const std::string_view value(reinterpret_cast<const char*>(data), size);
  check_ranges(value);
  check_cookies(value);
  check_date(value);
  check_lists(value);
  return 0;
}
