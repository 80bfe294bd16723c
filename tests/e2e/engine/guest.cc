// SPDX-License-Identifier: Apache-2.0
//
// A service in a shared library, which existing_code_test.py loads into Python.
#include "skerry/service/service.h"

extern "C" int serve_until_asked(const char* address, int (*square)(int)) {
  using namespace skerry;
  Service app("guest", Service::Guest{.arguments = {"--listen", address}});
  app.get("/square/{n}", [square](http::Request request) -> Task<http::Response> {
    co_return http::json(std::to_string(square(std::stoi(request.param("n")))));
  });
  app.post("/stop", [&app]() -> Task<> { co_return app.stop(); });
  return app.run();
}
