// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/trusted_proxies.h"

#include <gtest/gtest.h>

namespace skerry::platform::gateway {
namespace {

TEST(TrustedProxies, matches_ranges_of_both_address_families) {
  const TrustedProxies proxies = TrustedProxies::parse({"172.16.0.0/12", "192.0.2.1", "fc00::/7"}).value();
  for (const char* in : {"172.16.0.0", "172.31.255.255:80", "[::ffff:192.0.2.1]:80", "fd00::1", "[fc00::]:1"}) {
    EXPECT_TRUE(proxies.contains(in)) << in;
  }
  for (const char* out : {"172.15.255.255", "172.32.0.0", "192.0.2.0", "fe00::", "unix:", "", "["}) {
    EXPECT_FALSE(proxies.contains(out)) << out;
  }
  EXPECT_FALSE(TrustedProxies::parse({"0.0.0.0/0"})->contains("::1"));
  EXPECT_TRUE(TrustedProxies::parse({"::/0"})->contains("2001:db8::1"));
}

TEST(TrustedProxies, rejects_entries_that_are_not_ranges) {
  for (const char* entry :
       {"", "*", "10", "localhost", "10.0.0.0/", "10.0.0.0/33", "10.0/8", "::/129", "::/8x", "10.0.0.1:80"}) {
    EXPECT_FALSE(TrustedProxies::parse({entry})) << entry;
  }
}

TEST(TrustedProxies, the_client_is_the_rightmost_untrusted_address) {
  const TrustedProxies proxies = TrustedProxies::parse({"10.0.0.0/8"}).value();
  EXPECT_EQ(proxies.client_of("198.51.100.1, 203.0.113.9, 10.0.0.2"), "203.0.113.9");
  EXPECT_EQ(proxies.client_of("[2001:db8::1]:5,10.0.0.1:7 , 10.0.0.2"), "2001:db8::1");
  EXPECT_EQ(proxies.client_of("10.0.0.1, 10.0.0.2"), "10.0.0.1");
  EXPECT_EQ(proxies.client_of("198.51.100.1, unknown, 10.0.0.2"), "10.0.0.2");
}

}  // namespace
}  // namespace skerry::platform::gateway
