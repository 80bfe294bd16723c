// SPDX-License-Identifier: Apache-2.0
//
// Reads the input as a pprof file. Whatever is accepted must make a report, and be accepted again when it is written.
#include <cstdint>

#include "skerry/base/check.h"
#include "skerry/profile/internal/pprof.h"
#include "skerry/profile/internal/profile_report.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::profile;
  const skerry::Result<Profile> read = from_pprof({reinterpret_cast<const char*>(data), size});
  if (!read) return 0;
  (void)skerry::to_json(report_of(*read, &*read, {}));
  SKERRY_CHECK(from_pprof(to_pprof(*read)).has_value(), "a written profile is readable");
  return 0;
}
