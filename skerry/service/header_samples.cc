// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include <future>

#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/api_client.h"
#include "skerry/service/compute.h"
#include "skerry/service/service.h"
#include "skerry/service/shards.h"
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

// The rest is from docs/build/existing-code.md and docs/build/shards.md.
using namespace std::chrono_literals;

using Vector = std::vector<float>;
struct Index {
  static Index read(const char* path);
  void read_part(int part);
  std::vector<int> nearest(const Vector& wanted, std::stop_token stop) const;
};
constexpr int kParts = 100;
std::vector<Vector> embed_all(const std::vector<std::string>& texts);
void write_to_own_log(telemetry::LogLevel level, std::string_view line);
bool step_own_main_loop();

void set_up(Service& app) {
  auto cpu = app.pool("search", {.max_wait = 100ms});
  auto index = app.resource<const Index>("index", [] { return Index::read("index.bin"); });
  auto embed = cpu.batcher<std::string, Vector>({.max_size = 32}, embed_all);

  app.get("/search/{text}", [=](http::Request request) -> Task<std::vector<int>> {
    Vector wanted = co_await embed(request.param("text"));
    co_return co_await cpu.run([&](std::stop_token stop) { return index.get()->nearest(wanted, stop); });
  });
}

void load_in_parts(Service& app, const ComputePool& cpu) {
  const auto load = [](LoadProgress& progress) {
    auto index = std::make_unique<Index>();
    for (int part = 0; part < kParts && !is_cancelled(); ++part) {
      index->read_part(part);
      progress.report(part + 1, kParts);
    }
    return index;
  };
  const auto warm_up = [cpu](std::shared_ptr<Index> next) { return cpu.run([next] { next->nearest({}, {}); }); };
  auto index = app.resource<Index>("index", load, {.warm_up = warm_up});
}

int serve_as_guest() {
  Service app("engine", Service::Guest{.arguments = {"--listen", "127.0.0.1:8080"}, .log = write_to_own_log});
  set_up(app);
  auto exit_code = std::async(std::launch::async, [&app] { return app.run(); });
  while (exit_code.wait_for(10ms) == std::future_status::timeout) {
    if (!step_own_main_loop()) app.stop();
  }
  return exit_code.get();
}

struct Store {
  static Store open(const std::filesystem::path& directory);
};
Task<> compact_for_ever(std::int64_t token);

void hold_a_shard(Service& app) {
  const Slot slot = app.slot();
  auto store = app.resource<Store>("store", [slot] { return Store::open(slot.directory); });
  app.lead("compaction", [](std::int64_t token) { return compact_for_ever(token); });
}

using IndexService = skerry::testing::EchoService;

Task<> call_shards(Service& app, skerry::testing::EchoRequest request) {
  const auto shards = app.shards<IndexService>("index");

  const auto owner = co_await shards.owner_of("product-7");
  co_await owner->Look(request);

  const auto found = co_await shards.gather({.timeout = 200ms, .allow_partial = true},
                                            [&](IndexService& shard) { return shard.Look(request); });
}
