// SPDX-License-Identifier: Apache-2.0
//
// Checks arbitrary text against every well-known format.
#include <cstddef>
#include <cstdint>

#include "skerry/grpc/validation/formats.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  for (const auto& format : skerry::grpc::validation::formats()) format.accepts(text);
  return 0;
}
