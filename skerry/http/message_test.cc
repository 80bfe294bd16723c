// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/message.h"

#include <gtest/gtest.h>

#include "skerry/http/http_error.h"
#include "skerry/resilience/retry_after.h"

namespace skerry::http {
namespace {

TEST(Message, decodes_query_parameters) {
  Request request;
  request.target = "/search?q=red+shoes&limit=20&empty=";
  EXPECT_EQ(request.query_param("q"), "red shoes");
  EXPECT_EQ(request.query_param("limit"), "20");
  EXPECT_EQ(request.query_param("empty"), "");
  EXPECT_EQ(request.query_param("missing"), std::nullopt);
  request.target = "/search?q=%zz";
  const auto malformed = request.query_param("q");
  ASSERT_FALSE(malformed);
  EXPECT_EQ(malformed.error().code(), Code::kInvalidArgument);
}

TEST(Message, finds_route_variables_by_name) {
  Request request;
  request.parameters = {{"user", "u1"}, {"order", "o2"}};
  EXPECT_EQ(request.param("order"), "o2");
  EXPECT_EQ(request.param("missing"), "");
}

TEST(Message, reports_route_to_observer) {
  std::string observed;
  Request request;
  request.observe_route(&observed);
  Request moved = std::move(request);
  moved.set_route("/users/{id}");
  EXPECT_EQ(moved.route, "/users/{id}");
  EXPECT_EQ(observed, "/users/{id}");
}

TEST(Message, error_responses_share_one_format) {
  const Response response = error_response(Error::not_found("no \"user\""));
  EXPECT_EQ(response.status, 404);
  EXPECT_EQ(response.headers.get("content-type"), "application/json");
  EXPECT_EQ(response.body.bytes(), R"({"error":{"code":"NOT_FOUND","message":"no \"user\"","trace_id":""}})");
}

TEST(Message, error_response_includes_reason) {
  const Response response = error_response(Error::failed_precondition("sold").with_detail("reason", "OUT_OF_STOCK"));
  EXPECT_EQ(response.body.bytes(), R"({"error":{"code":"FAILED_PRECONDITION","message":"sold",)"
                                   R"("details":{"reason":"OUT_OF_STOCK"},"trace_id":""}})");
}

TEST(Message, error_response_is_valid_json_whatever_the_texts) {
  const Error error = Error::invalid_argument("a\n\x01\xff").with_detail("field", "{").with_detail("reason", "\\");
  EXPECT_EQ(error_response(error).body.bytes(), R"({"error":{"code":"INVALID_ARGUMENT","message":"a\n\u0001)"
                                                "\uFFFD"
                                                R"(","details":{"field":"{","reason":"\\"},"trace_id":""}})");
}

TEST(Message, error_response_includes_retry_after) {
  const Response response = error_response(retry_after(std::chrono::seconds(7), Error::resource_exhausted("busy")));
  EXPECT_EQ(response.status, 429);
  EXPECT_EQ(response.headers.get("retry-after"), "7");
}

TEST(Message, error_response_omits_causes_and_details) {
  const Error error = Error::unavailable("try later").with_detail("key", "secret").caused_by(Error::internal("secret"));
  const Response response = error_response(error);
  EXPECT_EQ(response.status, 503);
  EXPECT_EQ(response.body.bytes().find("secret"), std::string::npos);
}

TEST(Message, error_carries_status_without_matching_code) {
  for (const int status : {405, 408, 413, 415, 417, 429, 431, 501, 505}) {
    EXPECT_EQ(status_of(http_error(status, "x")), status);
  }
  // A non-error status is ignored.
  EXPECT_EQ(status_of(with_status(Error::not_found("x"), 200)), 404);
}

TEST(Message, only_marked_errors_are_retry_safe) {
  EXPECT_FALSE(is_retry_safe(Error::unavailable("x")));
  EXPECT_TRUE(is_retry_safe(mark_retry_safe(Error::unavailable("x"))));
}

TEST(Message, method_not_allowed_lists_allowed_methods) {
  Request request;
  request.method = "PUT";
  const Response response = method_not_allowed(request, {"GET", "POST"});
  EXPECT_EQ(response.status, 405);
  EXPECT_EQ(response.headers.get("allow"), "GET, POST");
}

}  // namespace
}  // namespace skerry::http
