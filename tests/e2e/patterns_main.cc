// SPDX-License-Identifier: Apache-2.0
//
// A service with routes in other frameworks' syntax, for project_file_test.py.
#include "skerry/service/service.h"

int main(int argc, char** argv) {
  namespace http = skerry::http;
  skerry::Service app("patterns", argc, argv);
  const auto answer = [](http::Request) -> skerry::Task<http::Response> { co_return http::text("ok"); };
  for (const char* pattern : {"/fine/{id}", "/fine/books:search", "/fine/50%"}) {
    app.get(pattern, answer);
  }
  const std::string method = app.flag("--method", "GET", "The method of one more route");
  app.routes().route(method, app.flag("--pattern", "/more", "The pattern of that route"), answer);
  return app.run();
}
