// SPDX-License-Identifier: Apache-2.0
//
// A service that shows its configuration and behaves as it says. PROBE_NAME is its name.
#include "skerry/async/sync.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

namespace {

using namespace skerry;

struct ProbeConfig {
  int limit = 1;
  bool broken = false;
  std::string zip;
  std::vector<std::uint16_t> ports;
  std::string password;
  static constexpr std::array<std::string_view, 1> kSecretFields{"password"};

  Result<> validate() const {
    if (limit < 1) return fail(invalid_field("limit", "expected at least 1"));
    if (password.starts_with("weak")) return fail(invalid_field("password", password + " is too weak"));
    return {};
  }
};
BOOST_DESCRIBE_STRUCT(ProbeConfig, (), (limit, broken, zip, ports, password))

void add_database_routes(Service& app) {
  sql::Database& db = app.database({"create table visits (id text primary key)"});
  app.post("/visits/{id}", [&db](http::Request request) -> Task<http::Response> {
    co_await db.transaction({.isolation = sql::Isolation::kReadCommitted}, [&](sql::Transaction& tx) -> Task<> {
      co_await tx.execute("insert into visits values (?)", request.param("id"));
      co_await tx.query("select pg_sleep(0.005)");
    });
    co_return http::text("");
  });
}

}  // namespace

int main(int argc, char** argv) {
  Service app(process_variable("PROBE_NAME").value_or("probe"), argc, argv);
  if (process_variable("PROBE_WITHOUT_CONFIG")) return app.run();
  const Live<ProbeConfig> config = app.config<ProbeConfig>();
  const Live<std::string> banner = app.config_text({.group = "texts"}, "no banner");
  if (process_variable("SKERRY_DATABASE")) add_database_routes(app);

  app.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());
  app.add_interceptor([config](grpc::ServerCall&, grpc::ServerNext next) -> Task<> {
    if (config.get()->broken) co_await Error::internal("broken");
    co_await next();
  });
  app.get("/config", [config](http::Request) -> Task<http::Response> { co_return http::json(to_json(*config.get())); });
  app.get("/banner", [banner](http::Request) -> Task<http::Response> { co_return http::text(*banner.get()); });
  app.post("/work", [config](http::Request) -> Task<http::Response> {
    log::debug("working");
    co_return http::text("", config.get()->broken ? 500 : 200);
  });
  Event released;
  app.get("/hang", [&released](http::Request) -> Task<http::Response> {
    log::info("hanging");
    co_await released.wait();
    co_return http::text("");
  });
  app.admin_routes().post("/release", [&released](http::Request) -> Task<http::Response> {
    released.set();
    co_return http::text("");
  });
  return app.run();
}
