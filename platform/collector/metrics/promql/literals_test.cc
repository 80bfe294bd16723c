// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/metrics/promql/literals.h"

#include <gtest/gtest.h>

#include <cmath>

namespace skerry::platform::collector::promql {
namespace {

TEST(Literals, durations_survive_a_round_trip) {
  EXPECT_EQ(parse_duration("1h30m")->count(), 5'400'000);
  EXPECT_EQ(parse_duration("0")->count(), 0);
  for (const char* text : {"0s", "1ms", "1m1ms", "90d", "2w", "1y", "1d2h3m4s5ms"}) {
    EXPECT_EQ(format_duration(parse_duration(text).value()), text);
  }
  for (const char* text : {"", "5", "m", "1.5h", "-1m", "1m1h", "1m1m", "5 m", "293y", "99999999999999999999s"}) {
    EXPECT_FALSE(parse_duration(text)) << text;
  }
}

TEST(Literals, floats_are_written_as_in_go) {
  EXPECT_EQ(format_float(1.5e6), "1500000");
  EXPECT_EQ(format_float(1e-5), "0.00001");
  EXPECT_EQ(format_float(-1e23), "-100000000000000000000000");
  EXPECT_EQ(format_float(1000000000000000.5), "1000000000000000.5");
  EXPECT_EQ(format_float(5e-324).size(), 326U);
  EXPECT_EQ(format_float(-std::nan("")), "NaN");
  EXPECT_EQ(format_float(*parse_float("+Inf")), "+Inf");
  EXPECT_EQ(format_float_general(150000), "150000");
  EXPECT_EQ(format_float_general(1.5e6), "1.5e+06");
  EXPECT_EQ(format_float_general(1e-5), "1e-05");
}

TEST(Literals, times_are_unix_seconds_or_rfc_3339) {
  EXPECT_EQ(parse_time("1767225600.123"), 1'767'225'600'123);
  EXPECT_EQ(parse_time("2026-01-01T00:00:00Z"), 1'767'225'600'000);
  EXPECT_EQ(parse_time("2026-01-01T01:30:00.123456+01:30"), 1'767'225'600'123);
  for (const char* text : {"", "now", "NaN", "1e300", "2026-02-30T00:00:00Z", "2026-01-01T00:00:00", "2026-01-01"}) {
    EXPECT_FALSE(parse_time(text)) << text;
  }
}

}  // namespace
}  // namespace skerry::platform::collector::promql
