// SPDX-License-Identifier: Apache-2.0
#include "platform/watch/secret_hiding.h"

#include <gtest/gtest.h>

namespace skerry::platform {
namespace {

TEST(SecretHiding, hides_secrets_and_keeps_the_error) {
  const auto shown = [](const char* text) { return without_secrets(text, {"open sesame"}); };
  EXPECT_EQ(shown("the key 'open sesame' is wrong"), "the key '(hidden)' is wrong");
  EXPECT_EQ(shown("401 for http://api:80/v1?to=a@b.test&key=abc twice"), "401 for http://(hidden) twice");
  EXPECT_EQ(shown("bad URL amqp://shop:hun/ter2@rabbit here"), "bad URL amqp://(hidden)@rabbit here");
  EXPECT_EQ(shown("cannot reach postgres://shop:hunter2@db/shop"), "cannot reach postgres://(hidden)@db/shop");
  EXPECT_EQ(shown("401 for url: https://api.test/v1?key=abc&x=1 twice"),
            "401 for url: https://api.test/v1?(hidden) twice");
  EXPECT_EQ(shown(R"({"password": "two words", "user": "ada"})"), R"({"password": (hidden), "user": "ada"})");
  EXPECT_EQ(shown("Authorization: Bearer abcdefghijklmnop"), "Authorization: (hidden)");
  EXPECT_EQ(shown("Authorization: Token abcdef failed"), "Authorization: (hidden) failed");
  EXPECT_EQ(shown("SECRET_KEY=a private_key: b pass=c"), "SECRET_KEY=(hidden) private_key: (hidden) pass=(hidden)");
  EXPECT_EQ(shown("KeyError: 'id', duplicate key: 5"), "KeyError: 'id', duplicate key: 5");
  EXPECT_EQ(shown("POST /hooks/T0A1/x9Y8z7W6v5U4t3S2r1Q0p"), "POST /hooks/T0A1/(hidden)");
  EXPECT_EQ(shown("wx:tulip@tcp(db:3306)/wx"), "wx:(hidden)@tcp(db:3306)/wx");
  EXPECT_EQ(shown("Cookie: a=b; sid=tulip\nHost: x"), "Cookie: (hidden)\nHost: x");
  EXPECT_EQ(shown("password => 'tulip' sessionid=tulip"), "password => (hidden) sessionid=(hidden)");
  EXPECT_EQ(shown("sk_live_tuliptulip at https://hooks.slack.com/services/T/B/tulip"),
            "(hidden) at https://hooks.slack.com/(hidden)");
  EXPECT_EQ(shown("red \x1b[31m"), "red  [31m");
  for (const char* kept :
       {"Http2ConnectionPoolExhausted: basic auth failed", "no such column: currency", "why? token expired"})
    EXPECT_EQ(shown(kept), kept);
}

}  // namespace
}  // namespace skerry::platform
