// SPDX-License-Identifier: Apache-2.0
#include <xapian.h>

#include "skerry/service/service.h"

using namespace skerry;

namespace {

http::Response parsed(const std::string& query) {
  try {
    return http::text(Xapian::QueryParser().parse_query(query).get_description());
  } catch (const Xapian::QueryParserError& error) {
    return http::text(error.get_msg(), 400);
  }
}

}  // namespace

int main(int argc, char** argv) {
  Service app("search", argc, argv);
  app.get("/search/{query}",
          [](http::Request request) -> Task<http::Response> { co_return parsed(request.param("query")); });
  return app.run();
}
