// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/api_client.h"
#include "skerry/service/service.h"

using namespace skerry;

using UserService = skerry::testing::EchoService;
using Users = skerry::testing::EchoImplementation;

int main(int argc, char** argv) {
  Service app("user", argc, argv);
  app.serve<UserService>(std::make_unique<Users>());
  app.get("/hello/{name}", [](http::Request request) -> Task<http::Response> {
    co_return http::text("hello " + request.param("name"));
  });
  return app.run();
}

struct Charge {
  std::string id;
};
BOOST_DESCRIBE_STRUCT(Charge, (), (id))

Task<> call_an_api(Service& app, ApiSecret secret, std::string id) {
  const ApiClient pay(app, "pay", {.url = "https://api.pay.example/v1", .key = ApiKey::bearer(secret)});
  Charge charge = co_await pay.get<Charge>({"/charges/{}", id});
}

// Fails if service.h declares this name, which would clash with a program's own after `using namespace skerry`.
namespace skerry {
void schedule();
}
