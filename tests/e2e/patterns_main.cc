// SPDX-License-Identifier: Apache-2.0
//
// A service with routes in other frameworks' syntax, for project_file_test.py.
#include "skerry/service/service.h"

int main(int argc, char** argv) {
  namespace http = skerry::http;
  skerry::Service app("patterns", argc, argv);
  const auto answer = [](http::Request) -> skerry::Task<http::Response> { co_return http::text("ok"); };
  for (const char* pattern : {"/odd/:id", "/odd/*", "/odd/<id>", "/odd/(a|b)", "/odd?x=1", "/odd//x", "/odd/a%20b",
                              "/fine/{id}", "/fine/books:search", "/fine/50%"}) {
    app.get(pattern, answer);
  }
  app.routes().route("get", "/odd/method", answer);
  return app.run();
}
