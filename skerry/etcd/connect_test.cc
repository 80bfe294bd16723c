// SPDX-License-Identifier: Apache-2.0
#include "skerry/etcd/connect.h"

#include <gtest/gtest.h>

namespace skerry {
namespace {

std::string endpoints_text(std::string_view list) {
  const auto parsed = etcd::parse_endpoints(list);
  if (!parsed) return std::string(code_name(parsed.error().code()));
  std::string text;
  for (const auto& [target, https] : *parsed) text += target + (https ? " (TLS) " : " ");
  return text;
}

TEST(EtcdEndpoints, accepts_multiple_urls_or_addresses) {
  EXPECT_EQ(endpoints_text("http://127.0.0.1:2379"), "127.0.0.1:2379 ");
  EXPECT_EQ(endpoints_text("localhost:2379/"), "localhost:2379 ");
  EXPECT_EQ(endpoints_text("http://a:1, b:2 ,http://[::1]:3/"), "a:1 b:2 [::1]:3 ");
  EXPECT_EQ(endpoints_text("https://a:1,b:2"), "a:1 (TLS) b:2 ");
}

TEST(EtcdEndpoints, rejects_invalid_address) {
  for (const std::string_view list : {"", "a", "a:1,", "http://", "http://a:1/path", "a:99999"}) {
    EXPECT_EQ(endpoints_text(list), "INVALID_ARGUMENT") << list;
  }
  std::string many = "a:1";
  for (std::size_t i = 0; i < etcd::kMaxEndpoints; ++i) many += ",a:1";
  EXPECT_EQ(endpoints_text(many), "INVALID_ARGUMENT");
}

}  // namespace
}  // namespace skerry
