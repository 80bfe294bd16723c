// SPDX-License-Identifier: Apache-2.0
#include "skerry/idempotency/idempotent.h"

#include <gtest/gtest.h>

#include "skerry/async/go.h"
#include "skerry/async/runtime.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/auth/caller.h"
#include "skerry/auth/identity_headers.h"
#include "skerry/grpc/client.h"
#include "skerry/grpc/local.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/compress.h"
#include "skerry/http/json_client.h"
#include "skerry/http/provide.h"
#include "skerry/http/server.h"
#include "skerry/idempotency/storage/key_table.h"
#include "skerry/resilience/retry_after.h"
#include "skerry/sql/testing/captured_log.h"
#include "skerry/sql/testing/test_databases.h"
#include "skerry/telemetry/span.h"
#include "skerry/testing/signed_in.h"

namespace skerry::http {
namespace {

using namespace std::chrono_literals;

// A call without an interceptor takes a shorter way.
Task<> call_locally(bool is_plain) {
  const auto dispatcher = std::make_shared<grpc::Dispatcher>();
  dispatcher->add(
      grpc::ServiceTraits<testing::EchoService>::definition(std::make_shared<testing::EchoImplementation>()));
  if (!is_plain)
    dispatcher->add_interceptor([](grpc::ServerCall&, grpc::ServerNext next) -> Task<> { co_await next(); });
  testing::EchoRequest request;
  request.set_fail_code(static_cast<int>(Code::kUnauthenticated));
  co_await grpc::make_client<testing::EchoService>(grpc::local_channel(dispatcher))->Echo(request);
}

// Another server's 401 reaches the client only if the handler makes it its own.
template <class T>
Task<> as_own_error(Task<T> call) {
  const Result<T> answer = co_await std::move(call).result();
  if (!answer) co_await Error(answer.error().code(), "refused");
}

class Idempotent : public ::testing::Test {
 protected:
  /// Runs `body` with two instances that share a database.
  void run(const IdempotencyOptions& options, const std::function<Task<>()>& body) {
    Runtime runtime({.workers = 1});
    const Result<> ran = runtime.run([&]() -> Task<> {
      auto first = co_await databases.open("shop");
      auto second = co_await databases.open("shop");
      const std::array connections{std::move(first), std::move(second)};
      db = connections[0].get();
      for (const std::size_t i : {0U, 1U}) {
        instances[i].route("*", "/{path}", [this](Request request) { return pay(std::move(request)); },
                           {guard.identify(), idempotent(*connections[i], options)});
      }
      co_await with_timeout(100s, body());
    });
    EXPECT_TRUE(ran) << ran.error().to_string();
  }

  /// The body says what the first run does.
  Task<Response> pay(Request request) {
    const int number = ++runs;
    const std::string order = number == 1 ? request.body.bytes() : "";
    if (order.starts_with("wait")) started.set();
    if (order.starts_with("wait")) co_await proceed.wait();
    if (order == "panic") throw std::runtime_error("a bug");
    if (order == "fail") co_return Error::unavailable("the bank did not answer");
    if (order == "busy") co_return retry_after(1s, Error::unavailable("the bank is closed"));
    if (order.ends_with("deny")) co_return Error::permission_denied("not yours");
    Client client;
    if (order == "pass on") co_await as_own_error(get_json<std::string>(client, "http://" + partner));
    if (order == "relay") co_return co_await client.get("http://" + partner);
    if (order == "grpc in a child") {
      const auto echo = grpc::make_client<testing::EchoService>(grpc::Channel::create(partner));
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go([&]() -> Task<> { co_await as_own_error(echo->Echo({})); });
        co_return;
      });
    }
    if (order.starts_with("local")) co_await call_locally(order == "local");
    if (order == "open") {
      const Request asking = co_await request_to("GET", "http://" + partner);
      Exchange exchange = co_await client.open(static_cast<const RequestHead&>(asking), true);
      co_return Response((co_await exchange.head()).status);
    }
    if (order == "detached") {
      int status = 0;
      Event answered;
      go([&]() -> Task<> {
        status = (co_await client.get("http://" + partner)).status;
        answered.set();
      });
      co_await answered.wait();
      co_return Response(status);
    }
    if (order == "break") co_await db->execute("drop table skerry_idempotency");
    Response response = text(std::string("\n\0\xff", 3) + request.body.bytes(), 201);
    co_await response.headers.add("location", fmt::format("run:{}", number));
    co_return std::move(response);
  }

  struct Call {
    std::string body = {};
    std::optional<std::string> key = "k";
    std::string caller = "u1";
    std::string method = "POST";
    std::string target = "/payments";
    std::string type = {};
  };
  /// Alternates between the instances.
  Task<Response> send(Call call) {
    testing::TestHeaders headers;
    if (!call.caller.empty()) headers = testing::signed_in({.subject = call.caller});
    if (!call.type.empty()) headers = headers.with("content-type", call.type);
    if (call.key) headers = headers.with("idempotency-key", *call.key);
    co_return co_await testing::call_handler(instances[sent++ % 2].handler(),
                                             testing::make_request(call.method, call.target, headers, call.body));
  }
  Task<> expect(Call call, int status, std::string part = {},
                std::source_location at = std::source_location::current()) {
    const Response response = co_await send(std::move(call));
    const std::string seen = testing::header(response, "location") + response.body.bytes();
    EXPECT_EQ(response.status, status) << "line " << at.line() << ": " << seen;
    EXPECT_TRUE(seen.contains(part)) << "line " << at.line() << ": " << seen;
  }
  /// Runs `body` while the first request waits in its handler.
  Task<> during_first_run(std::function<Task<>()> body) {
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([this] { return expect({"wait"}, 201, "run:1"); });
      co_await started.wait();
      co_await body();
      proceed.set();
    });
  }

  Task<> leave_during_first_run() {
    (void)co_await with_scope([this](Scope& scope) -> Task<> {
      scope.go([this]() -> Task<> { co_await send({"wait"}); });
      co_await started.wait();
      scope.cancel();
      proceed.set();
    }).result();
  }

  sql::TestDatabases databases;
  sql::Database* db = nullptr;
  const auth::Guard guard{std::make_shared<auth::GatewayAuthenticator>()};
  std::array<Routes, 2> instances;
  std::size_t sent = 0;
  int runs = 0;
  std::string partner;
  Event started;
  Event proceed;
};

TEST_F(Idempotent, another_instance_replays_status_headers_and_body) {
  run({}, [this]() -> Task<> {
    const Response first = co_await send({"10 EUR"});
    Response again = co_await send({"10 EUR", "\"k\""});
    EXPECT_TRUE(first.body.bytes().ends_with("10 EUR"));
    EXPECT_EQ(again.status, 201);
    EXPECT_EQ(again.body.bytes(), first.body.bytes());
    EXPECT_EQ(again.headers.remove("idempotent-replayed"), 1U);
    EXPECT_TRUE(std::equal(again.headers.begin(), again.headers.end(), first.headers.begin(), first.headers.end()));
  });
  EXPECT_EQ(runs, 1);
}

TEST_F(Idempotent, an_upload_may_be_repeated_with_another_boundary) {
  const auto upload = [](std::string key, std::string_view boundary, std::string_view content) {
    return Call{.body = fmt::format("--{0}\r\nContent-Disposition: form-data; name=f\r\n\r\n{1}\r\n--{0}--\r\n",
                                    boundary, content),
                .key = std::move(key),
                .type = fmt::format("multipart/form-data; boundary={}", boundary)};
  };
  run({}, [&]() -> Task<> {
    co_await expect(upload("k", "a", "x"), 201, "run:1");
    co_await expect(upload("k", "bb", "x"), 201, "run:1");
    co_await expect(upload("k", "bb", "y"), 422);
    // A stored fingerprint may be that of the bytes, as for a body that is no form.
    Call bytes = upload("bytes", "a", "x");
    bytes.type = "text/plain";
    co_await expect(bytes, 201, "run:2");
    co_await expect(upload("bytes", "a", "x"), 201, "run:2");
  });
}

TEST_F(Idempotent, key_belongs_to_one_caller_and_one_request) {
  run({}, [this]() -> Task<> {
    co_await expect({}, 201, "run:1");
    co_await expect({"other"}, 422, "IDEMPOTENCY_KEY_REUSED");
    co_await expect({.method = "PATCH"}, 422);
    co_await expect({.target = "/payments?twice"}, 422);
    co_await expect({.caller = "u2"}, 201, "run:2");
    co_await expect({.caller = ""}, 201, "run:3");
    co_await expect({.caller = "anonymous"}, 201, "run:4");
    co_await expect({.key = std::nullopt}, 201, "run:5");
    co_await expect({.method = "GET"}, 201, "run:6");
  });
}

TEST_F(Idempotent, own_scope_replaces_the_caller) {
  run({.scope = [](const Request& request) { return request.param("path"); }}, [this]() -> Task<> {
    co_await expect({}, 201, "run:1");
    co_await expect({.caller = "u2"}, 201, "run:1");
    co_await expect({.target = "/refunds"}, 201, "run:2");
    co_await expect({.caller = ""}, 201, "run:3");
  });
}

TEST_F(Idempotent, simultaneous_requests_run_once_and_the_others_get_409) {
  int conflicts = 0;
  run({}, [&] {
    return with_scope([&](Scope& scope) -> Task<> {
      for (int i = 0; i < 12; ++i) {
        scope.go([&]() -> Task<> {
          const Response response = co_await send({"wait"});
          if (response.status != 409 || ++conflicts == 11) proceed.set();
        });
      }
      co_return;
    });
  });
  EXPECT_EQ(runs, 1);
  EXPECT_EQ(conflicts, 11);
}

TEST_F(Idempotent, handler_finishes_although_the_client_has_left) {
  run({}, [this]() -> Task<> {
    co_await leave_during_first_run();
    co_await expect({"wait"}, 201, "run:1");
  });
}

TEST_F(Idempotent, lapsed_lease_is_reported_and_not_run_again) {
  run({}, [this] {
    return during_first_run([this]() -> Task<> {
      co_await expect({"wait"}, 409, "IDEMPOTENCY_KEY_IN_USE");
      co_await db->execute("update skerry_idempotency set leased_until = leased_until - 60000");
      co_await expect({"wait"}, 500, "IDEMPOTENCY_OUTCOME_UNKNOWN");
    });
  });
  EXPECT_EQ(runs, 1);
}

TEST_F(Idempotent, lapsed_lease_is_taken_over_if_allowed_and_the_old_attempt_changes_nothing) {
  run({.rerun_after_failure = true}, [this]() -> Task<> {
    co_await during_first_run([this]() -> Task<> {
      co_await expect({"wait"}, 409);
      co_await db->execute("update skerry_idempotency set leased_until = leased_until - 60000");
      co_await expect({"wait"}, 201, "run:2");
    });
    co_await expect({"wait"}, 201, "run:2");
  });
}

TEST_F(Idempotent, panic_leaves_the_outcome_unknown) {
  run({}, [this]() -> Task<> {
    EXPECT_THROW(co_await send({"panic"}), std::runtime_error);
    co_await expect({"panic"}, 500, "IDEMPOTENCY_OUTCOME_UNKNOWN");
  });
}

TEST_F(Idempotent, error_is_replayed_unless_it_refuses_the_caller) {
  run({}, [this]() -> Task<> {
    for (const auto& [order, first, again] : {std::tuple("fail", 503, 503), {"busy", 503, 503}, {"deny", 403, 201}}) {
      runs = 0;
      co_await expect({order, order}, first);
      co_await expect({order, order}, again);
    }
  });
}

TEST_F(Idempotent, refusal_by_another_server_does_not_free_the_key) {
  sql::CapturedLog log;
  Server server([](Request request) -> Task<Response> {
    if (request.method == "GET") co_return text("bad key", 401);
    Response response(200);
    co_await response.headers.set("grpc-status", "16");
    co_return std::move(response);
  });
  run({}, [&]() -> Task<> {
    partner = (co_await server.listen(net::Address::from_ip("127.0.0.1", 0).value())).to_string();
    for (const char* order :
         {"pass on", "relay", "grpc in a child", "local", "local intercepted", "open", "detached"}) {
      for (const bool is_traced : {false, true}) {
        std::optional<telemetry::Span> span;
        if (is_traced) span.emplace(log.telemetry(), "request");
        const Call call{order, fmt::format("{} {}", order, is_traced)};
        runs = 0;
        co_await expect(call, 401);
        co_await send(call);
        EXPECT_EQ(runs, 1) << order;
      }
    }
    runs = 0;
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        const telemetry::Span span(log.telemetry(), "request");
        co_await expect({"wait and deny"}, 403);
      });
      co_await started.wait();
      const telemetry::Span span(log.telemetry(), "unrelated request");
      Client client;
      EXPECT_EQ((co_await client.get("http://" + partner)).status, 401);
      proceed.set();
    });
    co_await expect({"wait and deny"}, 201);
    co_await server.stop(0s);
  });
}

TEST_F(Idempotent, timed_out_request_runs_again_if_allowed) {
  run({.timeout = 1ms, .rerun_after_failure = true}, [this]() -> Task<> {
    co_await expect({"wait"}, 504);
    co_await expect({"wait"}, 201, "run:2");
  });
}

TEST_F(Idempotent, expired_keys_are_free_again_and_get_deleted) {
  run({.retention = 1h, .max_keys_per_caller = 2}, [this]() -> Task<> {
    co_await expect({.key = "a"}, 201);
    co_await expect({.key = "b"}, 201);
    co_await expect({.key = "c"}, 429);
    co_await expect({.key = "a"}, 201, "run:1");
    co_await db->execute("update skerry_idempotency set expires_at = expires_at - 3700000");
    co_await expect({"other", "a"}, 201, "run:3");
    for (int i = 0; i < 64; ++i) co_await expect({.caller = std::to_string(i)}, 201);
    const auto left = co_await db->query<std::string>("select id from skerry_idempotency where id <> 'k'");
    EXPECT_EQ(left, std::vector<std::string>{"a"});
  });
}

TEST_F(Idempotent, bad_keys_and_large_messages_never_run_twice) {
  run({.require_key = true, .max_request_bytes = 400, .max_response_bytes = 300}, [this]() -> Task<> {
    co_await expect({.key = std::nullopt}, 400, "Idempotency-Key");
    for (const std::string& key : {std::string(256, 'k'), std::string("\"\""), std::string("\xff")}) {
      co_await expect({.key = key}, 400, "Idempotency-Key");
    }
    co_await expect({std::string(401, 'x')}, 413);
    co_await expect({std::string(400, 'x')}, 201, "run:1");
    co_await expect({std::string(400, 'x')}, 410, "ended with 201");
  });
}

TEST_F(Idempotent, database_failure_loses_no_response_and_runs_no_handler) {
  run({}, [this]() -> Task<> {
    co_await expect({"break"}, 201, "run:1");
    co_await expect({"break"}, 500, "the server failed to handle the request");
  });
  EXPECT_EQ(runs, 1);
}

TEST_F(Idempotent, body_that_was_read_earlier_is_not_taken_for_an_empty_one) {
  run({}, [this]() -> Task<> {
    Request request = testing::make_request("POST", "/payments", {{"idempotency-key", "k"}}, "10 EUR");
    co_await request.headers.set("content-length", "6");
    co_await request.body.read_all(100);
    const Response response = co_await testing::call_handler(instances[0].handler(), std::move(request));
    EXPECT_EQ(response.status, 500);
  });
  EXPECT_EQ(runs, 0);
}

TEST_F(Idempotent, body_without_a_length_that_middleware_has_read_is_not_taken_for_an_empty_one) {
  instances[0].use(decompress(100));
  instances[0].use(provide([](Request& request) { return request.body.read_all(100); }));
  run({}, [this]() -> Task<> {
    using namespace std::string_literals;
    // The Brotli streams hold "10" and nothing, and are read in chunks.
    for (const auto& [coding, body, status] :
         std::vector<std::tuple<std::string, std::string, int>>{{"identity", "10", 500},
                                                                {"br", "\x8b\x00\x80\x31\x30\x03"s, 500},
                                                                {"identity", "", 201},
                                                                {"br", "\x06", 201}}) {
      Request request =
          testing::make_request("POST", "/payments", {{"idempotency-key", "k"}, {"content-encoding", coding}}, body);
      request.headers.remove("content-length");
      const Response response = co_await testing::call_handler(instances[0].handler(), std::move(request));
      EXPECT_EQ(response.status, status) << coding << ", bytes: " << body.size();
    }
  });
  EXPECT_EQ(runs, 1);
}

struct UserHeader final : auth::Authenticator {
  Task<auth::IdentityPtr> authenticate(auth::Credentials credentials) override {
    co_return std::make_shared<const auth::Identity>(
        auth::Identity{.subject = std::string(*credentials.header("x-user"))});
  }
  std::string expected() const override { return "x-user"; }
};

TEST_F(Idempotent, callers_of_an_outer_guard_do_not_get_each_others_responses) {
  instances[0].use(auth::Guard(std::make_shared<UserHeader>()).middleware());
  const auto post = [](const Routes* routes, std::string outer, std::string inner) -> Task<std::string> {
    Request request = testing::make_request("POST", "/payments", {{"idempotency-key", "k"}, {"x-user", outer}});
    auth::add_identity_headers(request.headers, {.subject = inner});
    const Response response = co_await testing::call_handler(routes->handler(), std::move(request));
    co_return response.status == 201 ? testing::header(response, "location") : std::to_string(response.status);
  };
  std::vector<std::string> seen;
  run({}, [&]() -> Task<> {
    for (const char* inner : {"app", ""}) {
      for (const char* outer : {"u1", "u2", "u1"}) seen.push_back(co_await post(instances.data(), outer, inner));
    }
  });
  EXPECT_EQ(seen, (std::vector<std::string>{"run:1", "422", "run:1", "run:2", "run:3", "run:2"}));
}

struct Member {
  std::string tenant;
  std::string subject;
};
BOOST_DESCRIBE_STRUCT(Member, (), (tenant, subject))

TEST_F(Idempotent, scope_separates_the_tenants_of_one_caller) {
  IdempotencyOptions options;
  options.scope = [](const http::Request& request) { return to_json(*request.attached<Member>()); };
  for (Routes& routes : instances) {
    routes.use(guard.identify());
    routes.use(provide([](Request& request, const auth::Caller& user) -> Result<Member> {
      return Member{request.param("path"), user.subject()};
    }));
  }
  run(options, [this]() -> Task<> {
    co_await expect({}, 201, "run:1");
    co_await expect({.target = "/other"}, 201, "run:2");
    co_await expect({.caller = "u2"}, 201, "run:3");
    co_await expect({}, 201, "run:1");
  });
}

TEST_F(Idempotent, response_is_not_replayed_for_another_tenant) {
  const std::function<Task<int>(std::string, std::string)> post(
      [this](std::string name, std::string value) -> Task<int> {
        Request request = testing::make_request(
            "POST", "/payments", {{"idempotency-key", name}, {"x-skerry-auth-subject", "u1"}, {name, value}});
        co_return (co_await testing::call_handler(instances[0].handler(), std::move(request))).status;
      });
  run({}, [&]() -> Task<> {
    EXPECT_EQ(co_await post("x-tenant-id", "a"), 201);
    EXPECT_EQ(co_await post("x-tenant-id", "b"), 422);
    EXPECT_EQ(co_await post("x-skerry-auth-claims", "orgId=a&exp=1"), 201);
    EXPECT_EQ(co_await post("x-skerry-auth-claims", "orgId=a&exp=2"), 201);
    EXPECT_EQ(co_await post("x-skerry-auth-claims", "orgId=b&exp=1"), 422);
    EXPECT_EQ(co_await post("x-request-id", "a"), 201);
    EXPECT_EQ(co_await post("x-request-id", "b"), 201);
    EXPECT_EQ(co_await post("x-forwarded-host", "a.test"), 201);
    EXPECT_EQ(co_await post("x-forwarded-host", "b.test"), 422);
    EXPECT_EQ(co_await post("x-forwarded-host", "A.test:443"), 201);
    // As release 0.2 stores it.
    co_await db->execute("update skerry_idempotency set attempt = 'f00d'");
    EXPECT_EQ(co_await post("x-tenant-id", "a"), 201);
  });
  EXPECT_EQ(runs, 4);
}

TEST_F(Idempotent, claim_can_be_repeated_only_by_its_attempt) {
  run({}, [this]() -> Task<> {
    idempotency::KeyTable table(*db, 1h, 1h);
    for (const std::string id : {"first", "first", "second"}) {
      const idempotency::Attempt attempt{"u1", "k", "", id};
      co_await table.find(&attempt);
      const bool claimed = co_await table.claim(&attempt, "");
      EXPECT_EQ(claimed, id == "first");
    }
  });
}

class IdempotentOnPostgres : public Idempotent {
 protected:
  IdempotentOnPostgres() { databases.use(sql::Engine::kPostgres); }

  /// The next `count` writes of this kind lose their connection.
  Task<> interrupt(std::string kind, int count) {
    co_await expect({.key = "creates the table"}, 201);
    runs = 0;
    co_await sql::create_test_tables(
        *db,
        fmt::format("create sequence writes; create function hang_up() returns trigger language plpgsql as $$ begin "
                    "if nextval('writes') <= {} then perform pg_terminate_backend(pg_backend_pid()); end if; return "
                    "new; end $$;"
                    "create trigger hang_up before {} on skerry_idempotency for each row execute function hang_up()",
                    count, kind));
  }
};

TEST_F(IdempotentOnPostgres, unconfirmed_claim_is_repeated_and_then_reported_as_unavailable) {
  run({}, [this]() -> Task<> {
    co_await interrupt("insert", 4);
    co_await expect({}, 503);
    co_await expect({}, 201, "run:1");
  });
}

TEST_F(IdempotentOnPostgres, unconfirmed_outcome_is_written_again) {
  run({}, [this]() -> Task<> {
    co_await interrupt("update", 1);
    co_await expect({}, 201, "run:1");
    co_await expect({}, 201, "run:1");
  });
}

TEST_F(IdempotentOnPostgres, outcome_outlasts_a_longer_outage_if_the_client_has_left) {
  run({}, [this]() -> Task<> {
    co_await interrupt("update", 7);
    co_await leave_during_first_run();
    co_await expect({"wait"}, 201, "run:1");
  });
}

TEST_F(Idempotent, unsafe_arrangements_are_refused) {
  const auto unopened = sql::Database::create(databases.options("unused"));
  const Middleware once = idempotent(*unopened);
  const auto problem = [](const std::vector<Middleware>& around, const char* method = "POST") {
    const Result<> added = Routes().add(method, "/", []() -> Task<> { co_return; }, around);
    return added ? "" : added.error().message();
  };
  EXPECT_EQ(problem({once}, "GET"), "");
  EXPECT_TRUE(problem({once}).contains("must know the caller"));
  EXPECT_TRUE(problem({guard.identify(), once, guard.middleware()}).contains("would bypass the guard"));
  const Middleware reads = provide([](FromJson<Member> member) -> Task<Member> { co_return *member; });
  EXPECT_TRUE(problem({guard.identify(), reads, once}).contains("must compare the body"));
  EXPECT_EQ(problem({guard.identify(), once, reads}), "");
  EXPECT_TRUE(problem({guard.identify(), once, once}).contains("twice"));
  EXPECT_TRUE(problem({guard.identify(), idempotent(*unopened, {.retention = 0s})}).contains("retention"));
}

TEST_F(Idempotent, many_keys_are_counted_once_for_each_percent) {
  run({.max_keys_per_caller = 307}, [this]() -> Task<> {
    co_await expect({}, 201);
    co_await db->execute(
        "insert into skerry_idempotency with recursive n (i) as (select 1 union all select i + 1 from n "
        "where i < 299) select caller, 'old' || i, '', '', 0, expires_at, 200, response from skerry_idempotency, n");
    // Each instance counts once and admits three more keys, so together they exceed the limit by one.
    for (int i = 0; i < 10; ++i) co_await expect({.key = std::to_string(i)}, i < 8 ? 201 : 429);
    co_await db->execute("delete from skerry_idempotency where id in ('0', '1')");
    for (int i = 10; i < 13; ++i) co_await expect({.key = std::to_string(i)}, i == 10 ? 201 : 429);
  });
}

}  // namespace
}  // namespace skerry::http
