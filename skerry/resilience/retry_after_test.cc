// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/retry_after.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

using namespace std::chrono_literals;

Error saying(std::string text) { return Error::unavailable("busy").with_detail("retry_after", std::move(text)); }

TEST(RetryAfter, round_trips) {
  for (const std::chrono::nanoseconds delay : {0ns, 1ns, 250'000'000ns, 7'000'000'001ns, 3'600'000'000'000ns}) {
    EXPECT_EQ(retry_after(retry_after(delay, Error::unavailable("busy"))), delay);
  }
}

TEST(RetryAfter, is_read_from_the_seconds_of_an_http_header) { EXPECT_EQ(retry_after(saying("120")), 2min); }

TEST(RetryAfter, is_an_hour_at_most) {
  EXPECT_EQ(retry_after(saying("999999")), 1h);
  EXPECT_EQ(retry_after(saying("inf")), 1h);
}

TEST(RetryAfter, is_empty_when_missing_or_unparsable) {
  EXPECT_FALSE(retry_after(Error::unavailable("busy")));
  for (const char* text : {"", "soon", "-1", "nan", "5 minutes", "Wed, 21 Oct 2026 07:28:00 GMT"}) {
    EXPECT_FALSE(retry_after(saying(text))) << text;
  }
}

}  // namespace
}  // namespace skerry
