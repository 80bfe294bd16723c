// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/url_parts.h"

#include <fmt/core.h>
#include <gtest/gtest.h>

namespace skerry {
namespace {

std::string parts_of_url(std::string_view url) {
  const std::optional<UrlParts> parts = split_url(url);
  return parts ? fmt::format("{}|{}|{}|{}", parts->scheme, parts->authority, parts->path, parts->query) : "none";
}

TEST(UrlParts, each_part_ends_at_its_first_separator) {
  EXPECT_EQ(parts_of_url("a+b://u:p#@h,[::1]:2/x/%2F?k=c://d?e"), "a+b|u:p#@h,[::1]:2|x/%2F|k=c://d?e");
  EXPECT_EQ(parts_of_url("a://h?file=/x"), "a|h||file=/x");
}

TEST(UrlParts, only_the_mark_after_the_scheme_is_required) {
  EXPECT_EQ(parts_of_url("a:///x"), "a||x|");
  EXPECT_EQ(parts_of_url("://"), "|||");
  EXPECT_EQ(parts_of_url("host:80/x"), "none");
}

TEST(UrlParts, credentials_end_at_the_last_at_sign) {
  std::string_view authority = "user:p@ss@host";
  EXPECT_EQ(take_credentials(authority), "user:p@ss");
  EXPECT_EQ(take_credentials(authority), std::nullopt);
  EXPECT_EQ(authority, "host");
  authority = "@host";
  EXPECT_EQ(take_credentials(authority), "");
}

}  // namespace
}  // namespace skerry
