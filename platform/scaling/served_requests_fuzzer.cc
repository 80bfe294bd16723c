// SPDX-License-Identifier: Apache-2.0
//
// Fuzzes the reading of an instance's metrics. The autoscaler divides by the totals and converts them to integers.
#include <cmath>
#include <cstdint>
#include <string_view>

#include "platform/scaling/served_requests.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto served =
      skerry::platform::read_served_requests(std::string_view(reinterpret_cast<const char*>(data), size));
  SKERRY_CHECK(std::isfinite(served.count + served.seconds), "the totals are finite");
  SKERRY_CHECK(served.count >= 0 && served.seconds >= 0, "the totals are not negative");
  return 0;
}
