// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/error_format.h"

#include <gtest/gtest.h>

#include "skerry/http/access_log.h"
#include "skerry/http/client.h"
#include "skerry/http/compress.h"
#include "skerry/http/http_error.h"
#include "skerry/http/response_error.h"
#include "skerry/http/testing/socket.h"
#include "skerry/testing/http.h"

namespace skerry::http {
namespace {

class ErrorFormats : public ::testing::Test {
 protected:
  ErrorFormats() {
    routes.use(request_id());
    routes.get("/", [this](Request) -> Task<Response> { co_return error; }, {decompress(100)});
  }
  Response get(const skerry::testing::TestHeaders& headers = {}) const {
    return skerry::testing::send_request(routes, "GET", "/", headers);
  }

  Routes routes;
  Error error = Error::invalid_argument("a: short; b: long")
                    .with_detail("field", "a")
                    .with_detail("field:a", "short")
                    .with_detail("field:b", "long");
};

TEST_F(ErrorFormats, each_lists_all_bad_fields) {
  EXPECT_TRUE(
      get().body.bytes().contains(R"("fields":[{"field":"a","message":"short"},{"field":"b","message":"long"}])"));
  routes.format_errors(problem_details({.invalid_status = 422}));
  EXPECT_EQ(get().status, 422);
  EXPECT_EQ(get().body.bytes(),
            R"({"type":"about:blank","title":"Unprocessable Content","status":422,"detail":"a: short; b: long",)"
            R"("code":"INVALID_ARGUMENT","errors":[{"field":"a","detail":"short"},{"field":"b","detail":"long"}],)"
            R"("trace_id":""})");
  routes.format_errors(error_format([](const Error& failure) { return messages_by_field(failure, "body"); }));
  EXPECT_EQ(get().body.bytes(), R"({"a":["short"],"b":["long"]})");
}

TEST_F(ErrorFormats, private_messages_stay_private) {
  routes.format_errors(problem_details());
  error = std::move(error).as_server_fault();
  EXPECT_EQ(get().status, 500);
  EXPECT_FALSE(get().body.bytes().contains("short"));
}

TEST_F(ErrorFormats, covers_middleware_and_unknown_routes_and_keeps_their_headers) {
  routes.format_errors(problem_details());
  const Response coding = get({{"content-encoding", "zip"}});
  const Response method = skerry::testing::send_request(routes, "PUT", "/");
  EXPECT_EQ(coding.status, 415);
  EXPECT_EQ(method.headers.get("allow"), "GET, HEAD, OPTIONS");
  for (const Response* response : {&coding, &method}) {
    EXPECT_EQ(response->headers.get("content-type"), "application/problem+json");
    EXPECT_TRUE(response->headers.contains("x-request-id"));
  }
}

TEST_F(ErrorFormats, invalid_status_spares_explicit_statuses_and_must_blame_the_client) {
  routes.format_errors(problem_details({.invalid_status = 422}));
  error = http_error(400, "no");
  EXPECT_EQ(get().status, 400);
  routes.format_errors(problem_details({.invalid_status = 200}));
  EXPECT_FALSE(routes.check());
}

TEST_F(ErrorFormats, format_that_panics_falls_back_to_the_standard_one) {
  routes.format_errors(error_format([](const Error&) -> std::vector<int> { throw std::runtime_error("a bug"); }));
  EXPECT_TRUE(get().body.bytes().starts_with(R"({"error":{"code":"INVALID_ARGUMENT")"));
}

TEST_F(ErrorFormats, covers_panics_and_late_errors_and_is_read_by_the_client) {
  routes.format_errors(problem_details());
  routes.get("/panic", [](const Request&) -> Task<Response> { throw std::runtime_error("a bug"); });
  routes.get("/late", [](Request) -> Task<Response> {
    Response response = Response::stream(200, {}, [](BodyWriter body) -> Task<> {
      Response late = error_response(Error::internal("late"));
      body.head()->status = late.status;
      co_await body.write(late.body.take_bytes());
    });
    response.defer_head = true;
    co_return std::move(response);
  });
  error = Error::failed_precondition("sold").with_detail("reason", "OUT_OF_STOCK");
  testing::run_limited([&]() -> Task<> {
    Server server(routes.handler());
    const std::string url = "http://" + (co_await server.listen(testing::any_port())).to_string();
    Client client;
    for (const char* path : {"/panic", "/late"}) {
      Response response = co_await client.get(url + path);
      const std::string body = co_await response.body.read_all(4096);
      EXPECT_TRUE(body.contains(R"("status":500)") && !body.contains("a bug")) << body;
    }
    const Result<Response> sold = co_await error_for_status(co_await client.get(url + "/")).result();
    EXPECT_TRUE(!sold && sold.error() == with_status(error, 409));
    co_await server.stop(std::chrono::seconds(1));
  });
}

}  // namespace
}  // namespace skerry::http
