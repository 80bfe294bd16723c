// SPDX-License-Identifier: Apache-2.0
//
// A service as main() uses it: set up, run in this process, and stopped by a signal. Registry integration is covered in
// tests/e2e.
#include "skerry/service/service.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <csignal>
#include <cstdlib>

#include "signup.skerry.h"

#include "skerry/async/sleep.h"
#include "skerry/auth/guard.h"
#include "skerry/base/unique_fd.h"
#include "skerry/disk/temporary_directory.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/sql/database.h"
#include "skerry/testing/certificate_authority.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using skerry::testing::EchoImplementation;
using skerry::testing::EchoRequest;
using skerry::testing::EchoResponse;
using skerry::testing::EchoService;

struct ServiceTestConfig {
  int max_items = 10;
  Result<> validate() const {
    if (max_items < 1) return fail(invalid_field("max_items", "expected at least 1"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(ServiceTestConfig, (), (max_items))

/// A command line without a registry and a collector.
class Arguments {
 public:
  explicit Arguments(std::vector<std::string> more = {}) : texts_{"test", "--etcd", "none", "--otlp", "none"} {
    texts_.insert(texts_.end(), more.begin(), more.end());
    for (std::string& text : texts_) pointers_.push_back(text.data());
  }
  int count() const { return static_cast<int>(pointers_.size()); }
  char** values() { return pointers_.data(); }

 private:
  std::vector<std::string> texts_;
  std::vector<char*> pointers_;
};

void ask_to_stop() { ::kill(::getpid(), SIGTERM); }

TEST(Service, starts_runs_and_stops_in_order) {
  std::vector<std::string> order;
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.on_start([&]() -> Task<> {
    order.push_back("start");
    co_return;
  });
  app.on_stop([&]() -> Task<> {
    order.push_back("stop");
    co_return;
  });
  app.background("work", [&]() -> Task<> {
    order.push_back("work");
    ask_to_stop();
    co_await sleep(1h);
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_EQ(order, (std::vector<std::string>{"start", "work", "stop"}));
}

TEST(Service, database_is_migrated_before_the_hooks_and_survives_a_restart) {
  const disk::TemporaryDirectory directory;
  for (const int run : {1, 2}) {
    Arguments arguments({"--data", directory.path("data")});
    Service app("test", arguments.count(), arguments.values());
    app.on_start([&]() -> Task<> { co_await app.database().execute("insert into starts values (?, 'x')", run); });
    sql::Database& db = app.database({"create table starts (n bigint)", "alter table starts add column note text"});
    app.background("stop", []() -> Task<> { co_return ask_to_stop(); });
    std::optional<int> starts;
    app.on_stop([&]() -> Task<> { starts = co_await db.one<int>("select count(*) from starts"); });
    EXPECT_EQ(app.run(), 0);
    EXPECT_EQ(starts, run);
  }
  EXPECT_TRUE(std::filesystem::exists(directory.path("data/test.db")));
}

TEST(Service, invalid_or_late_migration_fails_startup) {
  const disk::TemporaryDirectory directory;
  for (const bool late : {false, true}) {
    Arguments arguments({"--database", directory.path("other.db")});
    Service app("test", arguments.count(), arguments.values());
    if (!late) app.database({{1, "misspelled", "crate table t (n bigint)"}});
    app.on_start([&]() -> Task<> {
      EXPECT_TRUE(late);
      app.database({"create table t (n bigint)"});
      co_return;
    });
    EXPECT_EQ(app.run(), 1);
  }
  EXPECT_TRUE(std::filesystem::exists(directory.path("other.db")));
}

TEST(Service, serves_custom_and_standard_admin_routes) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.on_start([&]() -> Task<> {
    co_await app.admin_routes().add("GET", "/debug/shelves/{id}", [](http::Request request) -> Task<http::Response> {
      co_return http::text("shelf " + request.param("id"));
    });
  });
  std::string shelf;
  int tasks = 0;
  app.background("ask", [&]() -> Task<> {
    http::Response own =
        co_await app.admin_routes().handle(http::Request({.method = "GET", .target = "/debug/shelves/7"}));
    shelf = co_await own.body.read_all(100);
    http::Response standard =
        co_await app.admin_routes().handle(http::Request({.method = "GET", .target = "/debug/tasks"}));
    tasks = standard.status;
    ask_to_stop();
    co_await sleep(1h);
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_EQ(shelf, "shelf 7");
  EXPECT_EQ(tasks, 200);
}

TEST(Service, duplicate_admin_route_fails_startup) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  const auto add = [&] {
    return app.admin_routes().add("GET", "/debug/shelves",
                                  [](http::Request) -> Task<http::Response> { co_return http::text(""); });
  };
  app.on_start([&]() -> Task<> {
    co_await add();
    co_await add();
  });
  EXPECT_EQ(app.run(), 1);
}

TEST(Service, applies_custom_limits) {
  const disk::TemporaryDirectory directory;
  const std::string address = "unix:" + directory.path("test.sock");
  Arguments arguments({"--listen", address});
  Service app("test", arguments.count(), arguments.values());
  app.server_options().max_body_bytes = 10;
  app.post("/", [](http::Request) -> Task<http::Response> { co_return http::text(""); });
  int status = 0;
  app.background("call", [&]() -> Task<> {
    http::Request request({.method = "POST", .authority = "localhost"}, http::Body("more than ten bytes"));
    const net::HostPort server = co_await net::HostPort::parse(address);
    const http::Response response = co_await app.http_client().send(std::move(request), server);
    status = response.status;
    ask_to_stop();
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_EQ(status, 413);
}

TEST(Service, failed_startup_serves_nothing) {
  bool stopped = false;
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.on_start([]() -> Task<> { co_await Error::failed_precondition("the database is of a later version"); });
  app.on_stop([&]() -> Task<> {
    stopped = true;
    co_return;
  });
  EXPECT_EQ(app.run(), 1);
  EXPECT_TRUE(stopped);
}

TEST(Service, that_refuses_to_start_reports_the_first_reason_and_runs_no_hook) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.on_start([]() -> Task<> { co_await Error::internal("the hook ran"); });
  app.refuse_to_start(Error::invalid_argument("set SECRET"));
  app.refuse_to_start(Error::invalid_argument("set REGION"));
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(app.run(), 2);
  EXPECT_EQ(::testing::internal::GetCapturedStderr(), "test: cannot start: set SECRET\n");
}

TEST(Service, with_a_validation_rule_that_cannot_be_checked_does_not_start) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.serve(std::make_shared<signup::CelService>());
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(app.run(), 2);
  EXPECT_TRUE(::testing::internal::GetCapturedStderr().contains("cannot start: signup.Pairs.count: the rule 'cel'"));
}

TEST(Service, that_refuses_to_start_still_has_its_help) {
  Arguments arguments({"--help"});
  Service app("test", arguments.count(), arguments.values());
  app.refuse_to_start(Error::invalid_argument("set SECRET"));
  EXPECT_EQ(app.run(), 0);
}

TEST(Service, a_background_task_that_fails_stops_the_service) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.background("work", []() -> Task<> { co_await Error::data_loss("the log is damaged"); });
  EXPECT_EQ(app.run(), 1);
}

/// Takes the steps in this order, and returns whether the service starts.
bool starts_after(std::string_view steps, const http::Middleware& guard, const std::vector<http::Middleware>& marks) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  const auto answer = []() -> Task<> { co_return; };
  std::optional<http::RouteGroup> group;
  for (const char step : steps) {
    if (step == 'U') app.routes().use(guard);
    if (step == 'R') app.get("/top", answer, marks);
    if (step == 'G') group = app.routes().group("/admin");
    if (step == 'r') group->get("/inner", answer, marks);
    if (step == 'u') group->use(guard);
  }
  app.on_start([]() -> Task<> { co_await Error::internal("it has started"); });
  return app.run() != 2;
}

TEST(Service, no_order_of_use_leaves_a_route_without_its_guard) {
  const auth::Guard known(std::make_shared<auth::CertificateAuthenticator>(), {.roles = {"admin"}});
  const http::Middleware own = [](http::Request&& request, http::Next next) { return next(std::move(request)); };
  for (std::string steps : {"GRUr", "GRru"}) {
    do {
      const std::size_t use = steps.find_first_of("Uu");
      if (steps.find('G') > steps.find_first_of("ru")) continue;
      const bool covers_all = steps[use] == 'U' ? use == 0 : use < steps.find('r');
      for (const http::Middleware& guard : {known.middleware(), known.identify(), own}) {
        EXPECT_EQ(starts_after(steps, guard, {}), covers_all) << steps;
      }
    } while (std::ranges::next_permutation(steps).found);
  }
  EXPECT_TRUE(starts_after("RGrU", known.middleware(), {http::public_route()}));
  EXPECT_FALSE(starts_after("UR", known.middleware(), {http::public_route()}));
  EXPECT_TRUE(starts_after("RU", http::limit_body(1), {}));
}

TEST(Service, no_route_under_the_prefix_of_a_guarded_group_is_open_by_mistake) {
  const auto certificates = std::make_shared<auth::CertificateAuthenticator>();
  const http::Middleware anyone = auth::Guard(certificates).middleware();
  const http::Middleware known = auth::Guard(certificates, {.roles = {"admin"}}).middleware();
  const http::Middleware own = [](http::Request&& request, http::Next next) { return next(std::move(request)); };
  const auto answer = []() -> Task<> { co_return; };
  for (const http::Middleware* guard : {&known, &own}) {
    struct Other {
      std::string pattern;
      std::vector<http::Middleware> around = {};
      std::string group = {};
      http::Middleware of_group = nullptr;
      http::Middleware of_service = nullptr;
    };
    const auto starts = [&](const Other& other, std::string_view inner = "/staff") {
      Arguments arguments;
      Service app("test", arguments.count(), arguments.values());
      if (other.of_service) app.routes().use(other.of_service);
      http::RouteGroup staff = app.routes().group("/{shop}").group(inner);
      staff.use(*guard);
      staff.get("/list", answer);
      http::RouteGroup second = app.routes().group(other.group);
      if (other.of_group) second.use(other.of_group);
      second.get(other.pattern, answer, other.around);
      app.on_start([]() -> Task<> { co_await Error::internal("it has started"); });
      return app.run() != 2;
    };
    EXPECT_FALSE(starts({.pattern = "/{id}/staff"}));
    EXPECT_FALSE(starts({.pattern = "/{id}/staff/export"}));
    EXPECT_FALSE(starts({.pattern = "/{id}/staff/export", .of_service = anyone}));
    EXPECT_FALSE(starts({.pattern = "/again", .group = "/{shop}/staff"}));
    EXPECT_FALSE(starts({.pattern = "/staff/export", .group = "/{shop}", .of_group = anyone}));
    EXPECT_EQ(starts({.pattern = "/{id}/staff/export", .around = {own}}), guard == &own);

    EXPECT_TRUE(starts({.pattern = "/{id}/staffing"}));
    EXPECT_TRUE(starts({.pattern = "/{id}"}));
    EXPECT_TRUE(starts({.pattern = "/{id}/login"}, ""));
    EXPECT_TRUE(starts({.pattern = "/{id}/staff/login", .around = {http::public_route()}}));
    EXPECT_TRUE(starts({.pattern = "/{id}/staff/me", .around = {anyone}, .of_service = anyone}));
    EXPECT_TRUE(starts({.pattern = "/again", .group = "/{shop}/staff", .of_group = *guard}));
    EXPECT_TRUE(starts({.pattern = "/login", .group = "/{shop}/staff", .of_group = http::public_route()}));
  }
}

TEST(Service, run_reports_setup_errors) {
  Arguments good;
  Service with_wrong_route("test", good.count(), good.values());
  with_wrong_route.get("no-slash", [](http::Request) -> Task<http::Response> { co_return http::text(""); });
  EXPECT_EQ(with_wrong_route.run(), 2);
  Arguments bad({"--listen", "nowhere"});
  Service with_wrong_option("test", bad.count(), bad.values());
  EXPECT_EQ(with_wrong_option.run(), 2);
  Arguments help({"--help"});
  Service with_help("test", help.count(), help.values());
  EXPECT_EQ(with_help.run(), 0);
}

TEST(Service, reports_port_in_use) {
  const UniqueFd holder(::socket(AF_INET, SOCK_STREAM, 0));
  net::Address address = *net::Address::from_ip("127.0.0.1", 0);
  ASSERT_EQ(::bind(holder.get(), address.data(), address.size()), 0);
  ASSERT_EQ(::listen(holder.get(), 1), 0);
  sockaddr_in taken{};
  socklen_t size = sizeof taken;
  ASSERT_EQ(::getsockname(holder.get(), reinterpret_cast<sockaddr*>(&taken), &size), 0);

  Arguments arguments({"--listen", fmt::format("127.0.0.1:{}", ntohs(taken.sin_port))});
  Service app("test", arguments.count(), arguments.values());
  ::testing::internal::CaptureStderr();
  EXPECT_EQ(app.run(), 1);
  EXPECT_NE(::testing::internal::GetCapturedStderr().find("--listen"), std::string::npos);
}

TEST(Service, invalid_config_fails_startup) {
  ::setenv("SKERRY_CONFIG_MAX_ITEMS", "0", 1);  // NOLINT(concurrency-mt-unsafe)
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  (void)app.config<ServiceTestConfig>();
  ::unsetenv("SKERRY_CONFIG_MAX_ITEMS");  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(app.run(), 2);
}

TEST(Service, an_invalid_configuration_or_route_added_in_on_start_fails_the_start) {
  for (const bool route : {false, true}) {
    Arguments arguments;
    Service app("test", arguments.count(), arguments.values());
    app.on_start([&]() -> Task<> {
      if (route) {
        app.get("no-slash", [](http::Request) -> Task<http::Response> { co_return http::text(""); });
      } else {
        (void)app.config<ServiceTestConfig>({.group = "default"}, {.max_items = 0});
      }
      co_return;
    });
    app.background("stop", []() -> Task<> {
      ask_to_stop();
      co_return;
    });
    EXPECT_EQ(app.run(), 1) << route;
  }
}

TEST(Service, hooks_added_by_hooks_run) {
  std::string order;
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  const auto append = [&order](const char* word) {
    return std::function<Task<>()>([&order, word]() -> Task<> {
      order += word;
      co_return;
    });
  };
  app.on_start([&]() -> Task<> {
    app.on_start(append("start "));
    co_return;
  });
  app.on_stop([&]() -> Task<> {
    app.on_stop(append("stop"));
    co_return;
  });
  app.background("stop", []() -> Task<> {
    ask_to_stop();
    co_return;
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_EQ(order, "start stop");
}

TEST(Service, a_configuration_has_the_layers_of_file_and_environment) {
  ::setenv("SKERRY_SERVICE_CONFIG", R"({"max_items": 5})", 1);  // NOLINT(concurrency-mt-unsafe)
  Arguments arguments;
  Service from_file("test", arguments.count(), arguments.values());
  EXPECT_EQ(from_file.config<ServiceTestConfig>().get()->max_items, 5);
  ::setenv("SKERRY_CONFIG_MAX_ITEMS", "7", 1);  // NOLINT(concurrency-mt-unsafe)
  EXPECT_EQ(from_file.config<ServiceTestConfig>().get()->max_items, 7);
  ::unsetenv("SKERRY_CONFIG_MAX_ITEMS");  // NOLINT(concurrency-mt-unsafe)
  ::unsetenv("SKERRY_SERVICE_CONFIG");    // NOLINT(concurrency-mt-unsafe)
}

struct ServiceTestColours {
  std::string colour;
};
BOOST_DESCRIBE_STRUCT(ServiceTestColours, (), (colour))

TEST(Service, a_field_of_the_project_file_that_no_configuration_has_fails_the_start) {
  for (const bool is_known : {false, true}) {
    ::setenv("SKERRY_SERVICE_CONFIG", R"({"max_items": 5, "colour": "red"})", 1);  // NOLINT(concurrency-mt-unsafe)
    Arguments arguments;
    Service app("test", arguments.count(), arguments.values());
    ::unsetenv("SKERRY_SERVICE_CONFIG");  // NOLINT(concurrency-mt-unsafe)
    (void)app.config<ServiceTestConfig>();
    if (is_known) (void)app.config<ServiceTestColours>({.group = "colours"});
    app.background("stop", []() -> Task<> {
      ask_to_stop();
      co_return;
    });
    EXPECT_EQ(app.run(), is_known ? 0 : 1);
  }
}

TEST(Service, in_process_calls_bypass_network) {
  Arguments arguments;
  Service app("test", arguments.count(), arguments.values());
  app.serve<EchoService>(std::make_shared<EchoImplementation>());
  int intercepted = 0;
  app.add_interceptor([&](grpc::ServerCall& call, grpc::ServerNext next) -> Task<> {
    if (call.metadata().find("token") == "secret") ++intercepted;
    co_await next();
  });
  app.add_client_interceptor([](grpc::ClientCall& call, grpc::ClientNext next) -> Task<> {
    call.options.metadata.add("token", "secret");
    co_await next();
  });
  std::shared_ptr<EchoService> echo = app.client<EchoService>();
  std::string answer;
  app.background("call", [&]() -> Task<> {
    EchoRequest request;
    request.set_text("hello");
    EchoResponse response = co_await echo->Echo(request);
    answer = response.text();
    ask_to_stop();
    co_await sleep(1h);
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_EQ(answer, "hello");
  EXPECT_EQ(intercepted, 1);
}

TEST(Service, reports_calls_and_connections) {
  const disk::TemporaryDirectory directory;
  const std::string address = "unix:" + directory.path("test.sock");
  Arguments arguments({"--listen", address});
  Service app("test", arguments.count(), arguments.values());
  std::shared_ptr<EchoService> nobody = app.client<EchoService>(address);
  std::string calls;
  app.background("call", [&]() -> Task<> {
    const Result<EchoResponse> answer = co_await nobody->Echo(EchoRequest()).result();
    EXPECT_FALSE(answer);
    if (!answer) EXPECT_EQ(answer.error().code(), Code::kUnimplemented);
    http::Response response =
        co_await app.admin_routes().handle(http::Request({.method = "GET", .target = "/debug/grpc"}));
    calls = co_await response.body.read_all(100'000);
    ask_to_stop();
    co_await sleep(1h);
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_NE(calls.find(R"({"method":"/grpc.health.v1.Health/Check","started":0,"succeeded":0,"failed":0})"),
            std::string::npos)
      << calls;
  EXPECT_NE(calls.find(R"({"method":"/skerry.testing.EchoService/Echo","started":1,"succeeded":0,"failed":1})"),
            std::string::npos)
      << calls;
  EXPECT_NE(calls.find(R"("connections":1,"in_flight":0,"waiting":0})"), std::string::npos) << calls;
}

TEST(Service, serves_and_calls_over_tls_by_options) {
  const skerry::testing::CertificateAuthority authority;
  const net::TlsCertificate own = authority.issue({.common_name = "test"});
  const disk::TemporaryDirectory directory;
  const std::string address = "unix:" + directory.path("test.sock");
  Arguments arguments({"--listen", address, "--tls-cert", own.chain, "--tls-key", own.key, "--tls-client-ca",
                       authority.certificate(), "--tls-ca", authority.certificate()});
  ::setenv("SKERRY_INTERNAL_HOSTS", "localhost", 1);  // NOLINT(concurrency-mt-unsafe)
  Service app("test", arguments.count(), arguments.values());
  ::unsetenv("SKERRY_INTERNAL_HOSTS");  // NOLINT(concurrency-mt-unsafe)
  app.get("/who", [](http::Request request) -> Task<http::Response> {
    co_return http::text(request.connection->tls->peer->common_name);
  });
  std::string answer;
  app.background("call", [&]() -> Task<> {
    http::Request request({.target = "/who", .authority = "localhost", .scheme = "https"});
    const net::HostPort server = co_await net::HostPort::parse(address);
    http::Response response = co_await app.http_client().send(std::move(request), server);
    answer = co_await response.body.read_all(100);
    ask_to_stop();
  });
  EXPECT_EQ(app.run(), 0);
  EXPECT_EQ(answer, "test");
}

TEST(Service, inconsistent_tls_options_fail_startup) {
  const skerry::testing::CertificateAuthority authority;
  for (const std::vector<std::string>& options : {std::vector<std::string>{"--tls-key", authority.issue({}).key},
                                                  std::vector<std::string>{"--tls-client-ca", authority.certificate()},
                                                  std::vector<std::string>{"--tls-ca", "/none.crt"}}) {
    Arguments arguments(options);
    Service app("test", arguments.count(), arguments.values());
    EXPECT_EQ(app.run(), 2) << options.front();
  }
}

TEST(ServiceName, is_the_interface_without_service_in_lower_case) {
  EXPECT_EQ(internal::service_of_interface("shop.UserService"), "user");
  EXPECT_EQ(internal::service_of_interface("shop.v1.OrderHistoryService"), "order-history");
  EXPECT_EQ(internal::service_of_interface("Service"), "service");
  EXPECT_EQ(internal::service_of_interface("pkg.Greeter"), "greeter");
}

}  // namespace
}  // namespace skerry
