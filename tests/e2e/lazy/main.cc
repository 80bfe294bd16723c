// SPDX-License-Identifier: Apache-2.0
//
// A service that asks for clients, configuration and tasks only while it runs, for service_test.py. With LAZY_ECHO set
// it is the service "echo", which the other one calls.
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/service.h"

namespace {

using namespace skerry;

struct LazyConfig {
  int limit = 1;
};
BOOST_DESCRIBE_STRUCT(LazyConfig, (), (limit))

Task<http::Response> ask_echo(Service* app) {
  testing::EchoRequest request;
  request.set_text("by grpc");
  const std::shared_ptr<testing::EchoService> echo = app->client<testing::EchoService>();
  const testing::EchoResponse response = co_await echo->Echo(request);
  co_return http::text(response.text());
}

}  // namespace

int main(int argc, char** argv) {
  const bool is_echo = process_variable("LAZY_ECHO").has_value();
  Service app(is_echo ? "echo" : "lazy", argc, argv);
  if (is_echo) app.serve<testing::EchoService>(std::make_shared<testing::EchoImplementation>());

  app.get("/name", [&](http::Request) -> Task<http::Response> { co_return http::text(app.name()); });
  app.get("/http", [&](http::Request) -> Task<http::Response> { return app.http_client().get("http://echo/name"); });
  app.get("/grpc", [&](http::Request) -> Task<http::Response> { return ask_echo(&app); });
  app.get("/config", [&](http::Request) -> Task<http::Response> {
    static const Live<LazyConfig> config = app.config<LazyConfig>();
    co_return http::text(std::to_string(config.get()->limit));
  });
  app.get("/warm/{state}", [&](http::Request request) -> Task<http::Response> {
    static const Live<bool> warm = app.readiness("warm");
    warm.set(request.param("state") == "yes");
    co_return http::text("");
  });
  app.get("/background", [&](http::Request) -> Task<http::Response> {
    app.background("late task", []() -> Task<> { co_await Error::data_loss("it ran"); });
    co_return http::text("");
  });
  app.get("/on-start", [&](http::Request) -> Task<http::Response> {
    app.on_start([]() -> Task<> { co_return; });
    co_return http::text("");
  });
  app.get("/on-stop", [&](http::Request) -> Task<http::Response> {
    app.on_stop([&]() -> Task<> {
      (void)co_await ask_echo(&app);
      log::info("called echo while stopping");
    });
    co_return http::text("");
  });
  app.get("/log", [](http::Request) -> Task<http::Response> {
    log::warning("a \"quoted\" message", {{"http.status", 200}, {"share", 0.5}, {"service", "other"}});
    co_return http::text("");
  });
  return app.run();
}
