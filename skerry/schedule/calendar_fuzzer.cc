// SPDX-License-Identifier: Apache-2.0
//
// The first line is a cron expression, and the rest the name of a time zone.
#include <cstdint>
#include <string_view>

#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"
#include "skerry/schedule/calendar/calendar.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace skerry::schedule;
  std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const auto cron = internal::Cron::parse(skerry::take_until(bytes, '\n'));
  const auto zone = internal::TimeZone::load(bytes);
  if (!cron) return 0;
  for (const DaylightSaving rule : {DaylightSaving::kRunOnce, DaylightSaving::kFollowClock}) {
    const internal::Calendar calendar(*cron, zone.value_or(*internal::TimeZone::load("UTC")), rule);
    constexpr std::int64_t kBeforeChange = 1'901'149'199'000;
    const auto next = calendar.next_after(kBeforeChange);
    SKERRY_CHECK(next > kBeforeChange, "an accepted expression has a later moment");
    SKERRY_CHECK(calendar.next_after(*next - 1) == next, "a moment does not depend on where the search begins");
  }
  return 0;
}
