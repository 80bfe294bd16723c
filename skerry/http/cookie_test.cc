// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/cookie.h"

#include <gtest/gtest.h>

namespace skerry::http {
namespace {

using namespace std::chrono_literals;

std::string set(const Cookie& cookie) {
  Response response;
  const Result<> added = set_cookie(response, cookie);
  return added ? std::string(response.headers.get("set-cookie").value_or("")) : added.error().message();
}

TEST(Cookie, has_secure_defaults) {
  EXPECT_EQ(set({.name = "session", .value = "a1"}), "session=a1; Path=/; Secure; HttpOnly; SameSite=Lax");
}

TEST(Cookie, serializes_attributes) {
  EXPECT_EQ(set({.name = "theme",
                 .value = "dark",
                 .path = "/app",
                 .domain = "shop.example",
                 .max_age = 24h,
                 .secure = false,
                 .http_only = false,
                 .same_site = SameSite::kStrict}),
            "theme=dark; Path=/app; Domain=shop.example; Max-Age=86400; SameSite=Strict");
  Response response;
  ASSERT_TRUE(delete_cookie(response, {.name = "theme", .value = "dark", .path = "/app"}));
  EXPECT_EQ(response.headers.get("set-cookie"), "theme=; Path=/app; Max-Age=0; Secure; HttpOnly; SameSite=Lax");
}

TEST(Cookie, rejects_cookies_browsers_would_misread_or_drop) {
  for (const Cookie& wrong : std::vector<Cookie>{
           {.name = "a b"},
           {.name = ""},
           {.name = "a", .value = "x; Domain=evil.example"},
           {.name = "a", .value = "x\r\nSet-Cookie: b=c"},
           {.name = "a", .value = "x,y"},
           {.name = "a", .value = std::string(kMaxCookieBytes, 'x')},
           {.name = "a", .path = "app"},
           {.name = "a", .path = "/; HttpOnly"},
           {.name = "a", .domain = "a;b"},
           {.name = "a", .secure = false, .same_site = SameSite::kNone},
           {.name = "__Secure-a", .secure = false},
           {.name = "__Host-a", .path = "/app"},
           {.name = "__Host-a", .domain = "shop.example"},
       }) {
    Response response;
    EXPECT_FALSE(set_cookie(response, wrong)) << wrong.name << "=" << wrong.value;
    EXPECT_TRUE(response.headers.empty());
  }
}

TEST(Cookie, is_found_in_any_cookie_header) {
  Request request;
  ASSERT_TRUE(request.headers.add("cookie", "a=1; b=\"two\";; nonsense; =3; c = 4 ; a=5"));
  ASSERT_TRUE(request.headers.add("cookie", "d=x=y"));
  EXPECT_EQ(request.cookie("a"), "1") << "the one with the closest path comes first";
  EXPECT_EQ(request.cookie("b"), "two");
  EXPECT_EQ(request.cookie("c"), "4");
  EXPECT_EQ(request.cookie("d"), "x=y");
  EXPECT_EQ(request.cookie("nonsense"), std::nullopt);
}

}  // namespace
}  // namespace skerry::http
