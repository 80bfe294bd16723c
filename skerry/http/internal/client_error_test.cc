// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/client_error.h"

#include <gtest/gtest.h>

#include <cerrno>

#include "skerry/http/client.h"
#include "skerry/http/http_error.h"
#include "skerry/http/testing/socket.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/sim/simulation.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::http {
namespace {

using telemetry::LogLevel;
using LogRecords = std::vector<std::unique_ptr<telemetry::LogRecord>>;

std::string log_field(const telemetry::LogRecord& record, std::string_view name) {
  for (const telemetry::Attribute& field : record.attributes) {
    if (field.key != name) continue;
    if (const auto* text = std::get_if<std::string>(&field.value)) return *text;
    return std::to_string(std::get<std::int64_t>(field.value));
  }
  return "";
}

struct FailedRequest {
  int status = 0;
  std::string body;
  std::string trace_id;
  std::string retry_after;
  LogRecords log;
};

FailedRequest request_once(const Handler& handler) {
  telemetry::Telemetry telemetry({.service = "users", .log = {.target = telemetry::LogTarget::kNone}});
  telemetry.log_records().open();
  FailedRequest seen;
  testing::run_limited([&]() -> Task<> {
    std::optional<telemetry::AttachTelemetry> attached(std::in_place, telemetry);
    Server server(handler);
    const net::Address address = co_await server.listen(testing::any_port());
    attached.reset();
    Client client;
    if (Result<Response> response = co_await client.get("http://" + address.to_string() + "/").result()) {
      seen.status = response->status;
      seen.trace_id = response->headers.get("x-trace-id").value_or("");
      seen.retry_after = response->headers.get("retry-after").value_or("");
      seen.body = (co_await response->body.read_all(4096).result()).value_or("");
    }
    co_await server.stop(std::chrono::seconds(1));
  });
  seen.log = telemetry.log_records().drain(100);
  return seen;
}

Task<Response> fail_with(Error error) { co_return std::move(error); }

Handler failing_with(Error error) {
  return [error = std::move(error)](Request&&) { return fail_with(error); };
}

Error missing_table() { return Error::internal("no such table: todos").as_server_fault().annotate("execute"); }

void expect_cause_only_in_log(const FailedRequest& seen, std::string_view cause, LogLevel level) {
  EXPECT_FALSE(seen.body.contains(cause)) << seen.body;
  ASSERT_EQ(seen.log.size(), 1U);
  EXPECT_EQ(seen.log[0]->level, level);
  EXPECT_TRUE(log_field(*seen.log[0], "error").contains(cause)) << log_field(*seen.log[0], "error");
  EXPECT_EQ(seen.log[0]->trace_id.to_hex(), seen.trace_id);
}

TEST(ClientError, the_log_gets_the_cause_and_the_client_the_code_and_the_trace_id) {
  const FailedRequest seen = request_once(failing_with(missing_table()));
  EXPECT_EQ(seen.status, 500);
  EXPECT_TRUE(seen.body.contains("INTERNAL") && seen.body.contains(seen.trace_id)) << seen.body;
  expect_cause_only_in_log(seen, "todos", LogLevel::kError);
}

TEST(ClientError, a_private_refusal_keeps_its_status) {
  const FailedRequest seen = request_once(failing_with(Error::already_exists("t_email_key").with_private_message()));
  EXPECT_EQ(seen.status, 409);
  expect_cause_only_in_log(seen, "t_email_key", LogLevel::kInfo);
}

TEST(ClientError, the_servers_own_trouble_is_never_4xx) {
  for (int number = 2; number <= 16; ++number) {
    const Error error = Error(code_from_number(number), "secret").as_server_fault();
    EXPECT_GE(error_response(error).status, 500) << code_name(error.code());
    EXPECT_GE(error_response(with_status(error, 404)).status, 500) << code_name(error.code());
  }
}

TEST(ClientError, a_full_disk_is_503) {
  const FailedRequest seen =
      request_once(failing_with(retry_after(std::chrono::seconds(2), system_error(ENOSPC, "write /data/x"))));
  EXPECT_EQ(seen.status, 503);
  EXPECT_EQ(seen.retry_after, "2");
  expect_cause_only_in_log(seen, "/data/x", LogLevel::kError);
}

TEST(ClientError, a_failed_call_does_not_reveal_the_address) {
  const FailedRequest seen = request_once([](Request) -> Task<Response> {
    Client client;
    co_return co_await client.get("http://127.0.0.1:1/");
  });
  EXPECT_EQ(seen.status, 503);
  expect_cause_only_in_log(seen, "127.0.0.1:1", LogLevel::kError);
}

TEST(ClientError, a_malformed_url_of_a_call_is_the_servers_fault_and_is_quoted_nowhere) {
  for (const char* url : {"http://127.0.0.1:1/?api_key=hunter2&q=a b", "http://ada:hunter2@127.0.0.1:1/"}) {
    const FailedRequest seen = request_once([url](Request) -> Task<Response> {
      Client client;
      co_return co_await client.get(url);
    });
    EXPECT_EQ(seen.status, 500);
    expect_cause_only_in_log(seen, "the URL of a request", LogLevel::kError);
    EXPECT_FALSE(seen.body.contains("hunter2") || log_field(*seen.log.at(0), "error").contains("hunter2"));
  }
}

TEST(ClientError, the_services_own_messages_reach_the_client_and_only_bugs_are_logged) {
  const FailedRequest refused = request_once(failing_with(Error::not_found("no user u9")));
  EXPECT_TRUE(refused.body.contains("no user u9")) << refused.body;
  EXPECT_TRUE(refused.log.empty());
  const FailedRequest failed = request_once(failing_with(Error::internal("sorry").caused_by(missing_table())));
  EXPECT_TRUE(failed.body.contains("sorry")) << failed.body;
  expect_cause_only_in_log(failed, "todos", LogLevel::kError);
}

TEST(ClientError, an_own_error_format_gets_the_details_but_not_the_private_message) {
  const Middleware format = map_errors([](const Error& error) {
    return text(error.message() + " at " + std::string(error.detail("column")), status_of(error));
  });
  const FailedRequest seen = request_once(wrap(format, failing_with(missing_table().with_detail("column", "email"))));
  EXPECT_TRUE(seen.body.ends_with(" at email")) << seen.body;
  expect_cause_only_in_log(seen, "todos", LogLevel::kError);
}

TEST(ClientError, middleware_that_converts_the_error_logs_it_once) {
  const Middleware converts = [](Request&& request, Next next) { return next.respond(std::move(request)); };
  expect_cause_only_in_log(request_once(wrap(converts, failing_with(missing_table()))), "todos", LogLevel::kError);
}

TEST(ClientError, a_response_that_breaks_off_is_logged) {
  const FailedRequest seen = request_once([](Request) -> Task<Response> {
    co_return Response::stream(200, {}, [](BodyWriter) -> Task<> { co_await missing_table(); });
  });
  ASSERT_EQ(seen.log.size(), 1U);
  EXPECT_TRUE(log_field(*seen.log[0], "error").contains("todos"));
}

TEST(ClientError, operators_see_the_cause) {
  const FailedRequest seen =
      request_once(wrap(internal::show_private_messages(), failing_with(system_error(ENOSPC, "write /data/x"))));
  EXPECT_EQ(seen.status, 503);
  EXPECT_TRUE(seen.body.contains("/data/x")) << seen.body;
}

TEST(ClientError, a_flood_is_counted_and_hides_no_line_of_another_level) {
  telemetry::Telemetry telemetry({.service = "users", .log = {.target = telemetry::LogTarget::kNone}});
  telemetry.log_records().open();
  sim::Simulation simulation({.seed = 1});
  const Result<> outcome = simulation.run([&]() -> Task<> {
    const telemetry::AttachTelemetry attached(telemetry);
    const Error no_row = Error::not_found("no row").with_private_message();
    for (int i = 0; i < 500; ++i) internal::log_failure(no_row);
    internal::log_failure(missing_table());
    co_await sleep(std::chrono::seconds(1));
    internal::log_failure(no_row);
  });
  ASSERT_TRUE(outcome);
  const LogRecords log = telemetry.log_records().drain(1000);
  ASSERT_EQ(log.size(), 102U);
  EXPECT_EQ(log[100]->level, LogLevel::kError);
  EXPECT_EQ(log_field(*log[101], "lines_left_out"), "400");
}

}  // namespace
}  // namespace skerry::http
