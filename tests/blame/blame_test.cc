// SPDX-License-Identifier: Apache-2.0
//
// An error belongs to whoever caused it. This generates the errors of each dependency, passes them through an HTTP
// handler, a gRPC method and a saga's step, and compares the outcomes with the short list of what a client can cause.
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "skerry/async/runtime.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/etcd/errors.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/http/http_error.h"
#include "skerry/http/internal/outside_hosts.h"
#include "skerry/http/response_error.h"
#include "skerry/kafka/librdkafka/errors.h"
#include "skerry/redis/protocol/reply_parser.h"
#include "skerry/resilience/bulkhead.h"
#include "skerry/saga/runner.h"
#include "skerry/sql/backend/error_marks.h"
#include "skerry/sql/mysql/error.h"
#include "skerry/sql/postgres/error.h"
#include "skerry/sql/sqlite/error.h"
#include "skerry/testing/eventually.h"
#include "skerry/testing/test_service.h"

namespace skerry {
namespace {

/// The errors that are a client's doing, with their statuses. Every other one must be a 5xx.
const std::map<std::string, int> kShortList{
    // A duplicate key.
    {"sqlite 1555", 409},
    {"sqlite 2067", 409},
    {"sqlite 2579", 409},
    {"postgres 23505", 409},
    {"postgres 23P01", 409},
    {"mysql 1062", 409},
    {"mysql 1586", 409},
    // A foreign key.
    {"sqlite 787", 409},
    {"postgres 23001", 409},
    {"postgres 23503", 409},
    {"mysql 1216", 409},
    {"mysql 1217", 409},
    {"mysql 1451", 409},
    {"mysql 1452", 409},
    // Text that is not UTF-8.
    {"postgres 22021", 400},
    {"mysql 1300", 400},
    {"mysql 3854", 400},
    // Text that its column or index cannot hold.
    {"postgres 22001", 400},
    {"postgres 22P05", 400},
    {"postgres long key", 400},
    {"mysql 1406", 400},
    // A missing value.
    {"redis null", 404},
    // An event that is too large.
    {"kafka 10", 429},
    {"kafka 18", 429},
    // Another service has refused what the request asks for.
    {"service INVALID_ARGUMENT", 400},
    {"service OUT_OF_RANGE", 400},
    {"service PERMISSION_DENIED", 403},
    {"service NOT_FOUND", 404},
    {"service ALREADY_EXISTS", 409},
    {"service FAILED_PRECONDITION", 409},
};

struct Case {
  std::string name;
  Error error;
  /// 0 for the server's fault.
  int status;
};

/// Keeps one error for each combination of what a server looks at and what is expected of it.
class Cases {
 public:
  void add(std::string_view dependency, const auto& which, Error error) {
    std::string name = fmt::format("{} {}", dependency, which);
    const int status = kShortList.contains(name) ? kShortList.at(name) : 0;
    if (status != 0) listed_.insert(name);
    const std::string kind =
        fmt::format("{} {} {} {} {} {}", dependency, http::status_of(error), code_name(error.code()),
                    error.has_private_message(), error.is_server_fault(), status);
    // A cancellation is nobody's fault, and has no reader.
    if (error.code() == Code::kCancelled || !kinds_.insert(kind).second) return;
    all_.push_back({std::move(name), std::move(error), status});
  }
  const std::vector<Case>& all() const { return all_; }
  bool has_short_list() const { return listed_.size() == kShortList.size(); }

 private:
  std::set<std::string> kinds_;
  std::set<std::string> listed_;
  std::vector<Case> all_;
};

void add_databases(Cases& cases) {
  using sql::internal::marked;
  // The extended codes of SQLite's primary codes.
  for (int primary = 1; primary <= 28; ++primary) {
    for (int code = primary; code < 40 * 256; code += 256)
      cases.add("sqlite", code, marked(sql::internal::sqlite_error(nullptr, code, "secret")));
  }
  constexpr std::string_view kDigits = "0123456789ABCDFHLPVXZ";
  for (const char first : kDigits) {
    for (const char second : kDigits) {
      for (const char* rest : {"000", "001", "002", "003", "00H", "012", "014", "021", "502", "503", "505", "514",
                               "P01", "P02", "P03", "P05"}) {
        const std::string state = fmt::format("{}{}{}", first, second, rest);
        const std::string fields = fmt::format("C{0}{1}Msecret{1}{1}", state, '\0');
        cases.add("postgres", state, marked(sql::internal::postgres::statement_error(fields)));
      }
    }
  }
  const std::string long_key = fmt::format("C54000{0}Msecret{0}R_bt_check_third_page{0}{0}", '\0');
  cases.add("postgres", "long key", marked(sql::internal::postgres::statement_error(long_key)));
  for (int number = 1000; number < 4200; ++number) {
    for (const std::string_view state : {"23000", "22000", "40001", "45000", "HY000"}) {
      // The server sends a listed error with one state.
      if (kShortList.contains(fmt::format("mysql {}", number)) && state != "23000") continue;
      const std::string packet = std::string{'\xff', static_cast<char>(number), static_cast<char>(number >> 8)} +
                                 fmt::format("#{}secret", state);
      cases.add("mysql", number, marked(sql::internal::mysql::server_error(packet)));
    }
  }
}

void add_stores(Cases& cases) {
  for (int number = 1; number <= EHWPOISON; ++number) cases.add("file", number, system_error(number, "secret"));
  for (int code = -200; code < 130; ++code) {
    if (code != 0) cases.add("kafka", code, kafka::internal::to_error(code, "secret"));
  }
  for (const char* prefix : {"NOAUTH", "NOPERM", "OOM", "CROSSSLOT", "LOADING", "BUSYKEY", "NOGROUP", "WRONGTYPE",
                             "EXECABORT", "ERR", "ERR unknown command", "OTHER"}) {
    const std::string bytes = fmt::format("-{} secret\r\n", prefix);
    std::string_view input = bytes;
    redis::internal::ReplyParser parser(1000);
    cases.add("redis", prefix, parser.parse(input).value()->error());
  }
  cases.add("redis", "null", redis::Reply().to_integer().error());
  cases.add("etcd", "lease", etcd::lease_not_found());
}

Task<> add_callees(Cases* cases) {
  for (int status = 400; status < 600; ++status) {
    http::Response response = http::text("secret", status);
    co_await response.headers.set(http::internal::kOutsideHeader, "partner.test");
    cases->add("partner", status, (co_await http::error_for_status(std::move(response)).result()).error());
  }
  const Error shed = Error::resource_exhausted("secret").with_detail("reason", "OVERLOADED");
  cases->add("service", "overloaded", (co_await http::error_for_status(http::error_response(shed)).result()).error());
  for (const Code code :
       {Code::kInvalidArgument, Code::kOutOfRange, Code::kPermissionDenied, Code::kNotFound, Code::kAlreadyExists,
        Code::kFailedPrecondition, Code::kUnauthenticated, Code::kResourceExhausted}) {
    http::Response refusal = http::error_response(Error(code, "no"));
    const Result<http::Response> answered = co_await http::error_for_status(std::move(refusal)).result();
    cases->add("service", code_name(code), answered.error());
  }
  const Error denied = Error::permission_denied("secret").with_detail("reason", "CALLER_DENIED");
  cases->add("service", "policy", (co_await http::error_for_status(http::error_response(denied)).result()).error());
  Bulkhead bulkhead({.running = 1, .waiting = 0});
  const auto nothing = []() -> Task<> { co_return; };
  cases->add("bulkhead", "full", (co_await bulkhead([&] { return bulkhead(nothing); }).result()).error());
}

struct Which {
  std::size_t index = 0;
};
BOOST_DESCRIBE_STRUCT(Which, (), (index))

class Blame : public ::testing::Test {
 protected:
  Blame() {
    add_databases(cases);
    add_stores(cases);
    EXPECT_TRUE(Runtime({.workers = 1}).run([this] { return add_callees(&cases); }));
    EXPECT_TRUE(cases.has_short_list());
  }
  const Error& error_at(std::size_t index) const { return cases.all().at(index).error; }

  Cases cases;
};

TEST_F(Blame, a_handler_blames_its_client_only_for_the_short_list) {
  const auto echo = std::make_shared<testing::EchoServiceFake>();
  echo->on_Echo = [this](testing::EchoRequest request) -> Task<testing::EchoResponse> {
    co_return error_at(std::stoul(request.text()));
  };
  testing::TestService service("blame", [&](Service& app) {
    app.serve<testing::EchoService>(echo);
    app.post("/{index}", [this](http::FromPath<Which> which) -> Task<> { co_await Error(error_at(which->index)); });
  });
  for (std::size_t i = 0; i < cases.all().size(); ++i) {
    const Case& one = cases.all()[i];
    const http::Response response = service.post(fmt::format("/{}", i));
    testing::EchoRequest request;
    request.set_text(std::to_string(i));
    const Error called = service.call(&testing::EchoService::Echo, request).error();
    for (const int status : {response.status, http_status(called.code())})
      EXPECT_EQ(status < 500 ? status : 0, one.status) << one.name;
    const std::string seen = response.body.bytes() + called.message() + std::string(called.detail("reason"));
    EXPECT_FALSE(seen.contains("secret") || seen.contains("OVERLOADED")) << one.name << ": " << seen;
  }
}

TEST_F(Blame, only_a_shortage_of_the_database_asks_the_client_to_try_again) {
  testing::TestService service("blame", [](Service& app) {
    app.post("/state/{state}", [](http::Request request) -> Task<> {
      const std::string fields = fmt::format("C{0}{1}Msecret{1}{1}", request.param("state"), '\0');
      co_await sql::internal::marked(sql::internal::postgres::statement_error(fields));
    });
    app.post("/rows", []() -> Task<> {
      const disk::TemporaryDirectory folder;
      const auto db = co_await sql::Database::open({.path = folder.path("rows.db"), .max_rows = 1});
      co_await db->query("select 1 union all select 2");
    });
  });
  EXPECT_EQ(service.post("/state/53100").status, 503);
  for (const char* path : {"/state/54000", "/state/54001", "/state/2200H", "/rows"})
    EXPECT_EQ(service.post(path).status, 500) << path;
}

TEST_F(Blame, an_overload_and_an_oversized_answer_over_grpc_are_the_fault_of_the_caller) {
  const auto echo = std::make_shared<testing::EchoServiceFake>();
  echo->on_Echo = [](testing::EchoRequest request) -> Task<testing::EchoResponse> {
    if (request.text() == "busy") co_return Error::resource_exhausted("busy").with_detail("reason", "OVERLOADED");
    testing::EchoResponse response;
    response.set_text(std::string(5 << 20, 'x'));
    co_return response;
  };
  testing::TestService busy("busy", [&](Service& app) { app.serve<testing::EchoService>(echo); });
  const auto set_up = [&](Service& app) {
    const auto client = app.client<testing::EchoService>(busy.address());
    app.post("/{text}", [client](http::Request request) -> Task<> {
      testing::EchoRequest call;
      call.set_text(request.param("text"));
      co_await client->Echo(call);
    });
  };
  testing::TestService front("front", set_up, {.environment = {{"SKERRY_INTERNAL_HOSTS", "127.0.0.1"}}});
  for (const char* path : {"/busy", "/large"}) {
    const http::Response response = front.post(path);
    EXPECT_EQ(response.status, 503) << path;
    EXPECT_FALSE(response.body.bytes().contains("OVERLOADED"));
  }
}

// The step fails once. A refusal cancels its saga, and after any other error the second attempt completes it.
TEST_F(Blame, a_step_is_refused_only_for_the_short_list) {
  std::deque<std::atomic<int>> attempts(cases.all().size());
  saga::Definition<Which> definition("blame", 1);
  definition.step("act").run([&](saga::Call<Which>& call) -> Task<> {
    if (attempts.at(call.data.index)++ == 0) co_await Error(error_at(call.data.index));
  });
  std::shared_ptr<saga::Runner> sagas;
  testing::TestService service("blame", [&](Service& app) {
    sagas = std::make_shared<saga::Runner>(app.database());
    EXPECT_TRUE(sagas->add(definition));
    app.on_start([sagas] { return sagas->create_tables(); });
    app.background("sagas", [sagas] { return sagas->run(); });
  });
  sql::Database& db = service.app().database();
  const Result<> ran = service.run([&]() -> Task<> {
    for (std::size_t i = 0; i < attempts.size(); ++i) {
      co_await db.transaction(
          [&](sql::Transaction& tx) { return sagas->start(tx, "blame", std::to_string(i), Which{i}); });
    }
    for (std::size_t i = 0; i < attempts.size(); ++i) {
      std::optional<saga::State> state;
      co_await testing::eventually([&]() -> Task<bool> {
        state = co_await sagas->state(db, std::to_string(i));
        co_return state == saga::State::kCompleted || state == saga::State::kCancelled;
      });
      const Case& one = cases.all()[i];
      // A 429 asks for another attempt.
      EXPECT_EQ(state == saga::State::kCancelled, one.status != 0 && one.status != 429) << one.name;
    }
  });
  EXPECT_TRUE(ran);
  sagas.reset();
}

}  // namespace
}  // namespace skerry
