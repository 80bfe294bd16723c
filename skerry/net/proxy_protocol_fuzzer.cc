// SPDX-License-Identifier: Apache-2.0
//
// Checks that a PROXY header parses the same however its bytes are split.
#include "skerry/base/check.h"
#include "skerry/net/proxy_protocol.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::net;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto whole = parse_proxy_header(bytes);
  if (!whole) return 0;
  SKERRY_CHECK(*whole ? (*whole)->size <= size : size < kMaxProxyHeaderBytes, "a header stays within its limits");
  for (std::size_t length = 0; *whole && length <= (*whole)->size; ++length) {
    const auto part = parse_proxy_header(bytes.substr(0, length));
    SKERRY_CHECK(part && part->has_value() == (length == (*whole)->size), "a header is complete with its last byte");
  }
  return 0;
}
