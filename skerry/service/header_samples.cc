// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/service.h"
#include "skerry/sql/database.h"

using namespace skerry;

using UserService = skerry::testing::EchoService;
using Users = skerry::testing::EchoImplementation;

sql::MigrationSet migrations();

void migrate_from_files(Service& app) {
  // From docs/build/migrations.md.
  sql::Database& db = app.database(migrations());
}

int main(int argc, char** argv) {
  Service app("user", argc, argv);
  app.serve<UserService>(std::make_unique<Users>());
  app.get("/hello/{name}", [](http::Request request) -> Task<http::Response> {
    co_return http::text("hello " + request.param("name"));
  });
  return app.run();
}

// Fails if service.h declares this name, which would clash with a program's own after `using namespace skerry`.
namespace skerry {
void schedule();
}
