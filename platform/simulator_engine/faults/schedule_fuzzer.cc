// SPDX-License-Identifier: Apache-2.0
#include "platform/simulator_engine/faults/schedule.h"
#include "skerry/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::platform::simulator;
  const auto schedule = parse_schedule({reinterpret_cast<const char*>(data), size});
  if (schedule) SKERRY_CHECK(parse_schedule(to_string(*schedule)) == schedule, "a schedule changed in its text");
  return 0;
}
