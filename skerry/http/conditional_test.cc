// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/conditional.h"

#include <gtest/gtest.h>

#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

using skerry::testing::make_request;

constexpr std::string_view kTime = "Sun, 06 Nov 1994 08:49:37 GMT";
constexpr std::string_view kEarlier = "Sun, 06 Nov 1994 08:49:36 GMT";

const Validators& current() {
  static const Validators validators{.entity_tag = "\"v2\"", .last_modified = parse_http_date(kTime)};
  return validators;
}

/// Returns the status produced by the preconditions, or 200 if the request proceeds.
int outcome(std::string method, skerry::testing::HeaderList fields, const Validators& validators = current()) {
  const std::optional<Response> settled = check_conditions(make_request(std::move(method), "/", fields), validators);
  return settled ? settled->status : 200;
}

TEST(Conditional, returns_304_when_version_matches) {
  EXPECT_EQ(outcome("GET", {{"if-none-match", "\"v2\""}}), 304);
  EXPECT_EQ(outcome("HEAD", {{"if-none-match", "\"v1\", W/\"v2\""}}), 304);
  EXPECT_EQ(outcome("GET", {{"if-none-match", "\"a\"\"b"}, {"if-none-match", "*"}}), 304);
  EXPECT_EQ(outcome("GET", {{"if-none-match", "\"v1\", \"v\", v2"}}), 200);
  EXPECT_EQ(outcome("GET", {{"if-modified-since", kTime}}), 304);
  EXPECT_EQ(outcome("GET", {{"if-modified-since", kEarlier}}), 200);
  EXPECT_EQ(outcome("GET", {{"if-none-match", "\"v1\""}, {"if-modified-since", kTime}}), 200) << "tags count first";
  EXPECT_EQ(outcome("GET", {{"if-modified-since", "yesterday"}}), 200);
}

TEST(Conditional, rejects_update_when_version_differs) {
  EXPECT_EQ(outcome("PUT", {{"if-match", "\"v1\", \"v2\""}}), 200);
  EXPECT_EQ(outcome("PUT", {{"if-match", "\"v1\""}}), 412);
  EXPECT_EQ(outcome("PUT", {{"if-match", "W/\"v2\""}}), 412) << "the comparison is strong";
  EXPECT_EQ(outcome("PUT", {{"if-none-match", "*"}}), 412) << "it was to be made anew";
  EXPECT_EQ(outcome("PUT", {{"if-unmodified-since", kTime}}), 200);
  EXPECT_EQ(outcome("PUT", {{"if-unmodified-since", kEarlier}}), 412);
}

TEST(Conditional, response_includes_validators) {
  const std::optional<Response> settled =
      check_conditions(make_request("GET", "/", {{"if-none-match", "\"v2\""}}), current());
  ASSERT_TRUE(settled);
  EXPECT_EQ(settled->headers.get("etag"), "\"v2\"");
  EXPECT_EQ(settled->headers.get("last-modified"), kTime);
}

TEST(Conditional, range_applies_only_when_if_range_matches) {
  const auto applies = [](std::string_view condition, const Validators& validators = current()) {
    return range_applies(make_request("GET", "/", {{"if-range", condition}}).headers, validators);
  };
  EXPECT_TRUE(range_applies({}, current()));
  EXPECT_TRUE(applies("\"v2\""));
  EXPECT_FALSE(applies("\"v1\""));
  EXPECT_FALSE(applies("W/\"v2\""));
  EXPECT_FALSE(applies("W/\"v2\"", {.entity_tag = "W/\"v2\""}));
  EXPECT_TRUE(applies(kTime));
  EXPECT_FALSE(applies(kEarlier));
  EXPECT_FALSE(applies("nonsense"));
}

TEST(Conditional, parses_three_date_formats) {
  const auto time = std::chrono::sys_days(std::chrono::year(1994) / 11 / 6) + std::chrono::seconds(31777);
  EXPECT_EQ(parse_http_date(kTime), time);
  EXPECT_EQ(parse_http_date("Sunday, 06-Nov-94 08:49:37 GMT"), time);
  EXPECT_EQ(parse_http_date("Sun Nov  6 08:49:37 1994"), time);
  for (const char* wrong : {"", "Sun", "Sun, 06 Nov 1994", "Sun, 06 Nov 1994 08:49:37", "Sun, 31 Feb 1994 08:49:37 GMT",
                            "Sun, 06 Nov 1994 24:49:37 GMT", "Sun, 06 Nov 1994 08:49:37 GMT ",
                            "Sun, 6 Foo 1994 1:1:1 GMT", "Sun Nov  6 08:49:37 1994 GMT", "784111777"}) {
    EXPECT_EQ(parse_http_date(wrong), std::nullopt) << wrong;
  }
}

}  // namespace
}  // namespace skerry::http
