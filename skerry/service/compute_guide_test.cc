// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/existing-code.md and shards.md.
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <thread>

#include "skerry/async/sleep.h"
#include "skerry/base/model.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/service/compute.h"
#include "skerry/service/shards.h"
#include "skerry/testing/eventually.h"
#include "skerry/testing/test_service.h"

namespace compute_guide {
namespace {

using namespace skerry;
using namespace std::chrono_literals;
using skerry::testing::TestService;

using Vector = std::vector<float>;
struct Index {
  static Index read(const char* path);
  void read_part(int part);
  std::vector<int> nearest(const Vector& wanted, const std::stop_token& stop) const;
  int parts = 0;
};
constexpr int kParts = 100;
std::vector<Vector> embed_all(const std::vector<std::string>& texts);

Index Index::read(const char*) { return {.parts = kParts}; }
void Index::read_part(int) { ++parts; }
std::vector<int> Index::nearest(const Vector& wanted, const std::stop_token&) const {
  return {static_cast<int>(wanted.size()), parts};
}
std::vector<Vector> embed_all(const std::vector<std::string>& texts) {
  std::vector<Vector> vectors;
  vectors.reserve(texts.size());
  for (const std::string& text : texts) vectors.emplace_back(text.size());
  return vectors;
}

void set_up(Service& app) {
  auto cpu = app.pool("search", {.max_wait = 100ms});
  auto index = app.resource<const Index>("index", [] { return Index::read("index.bin"); });
  auto embed = cpu.batcher<std::string, Vector>({.max_size = 32}, embed_all);

  app.get("/search/{text}", [=](http::Request request) -> Task<std::vector<int>> {
    Vector wanted = co_await embed(request.param("text"));
    // If the request is cancelled, the token asks the function to stop.
    // The handler always waits for it to return, so it may use the handler's variables.
    co_return co_await cpu.run([&](const std::stop_token& stop) { return index.get()->nearest(wanted, stop); });
  });
}

TEST(ExistingCodeGuide, embeds_and_searches) {
  TestService search("search", set_up);
  // On a busy machine, a call may wait for longer than the sample allows.
  http::Response found = search.get("/search/pan");
  for (int i = 0; i < 100 && found.status != 200; ++i) found = search.get("/search/pan");
  EXPECT_EQ(found.body.bytes(), "[3,100]");
}

void load_in_parts(Service& app) {
  const ComputePoolOptions options{
      .threads = 1,     // for a library that is not thread-safe, or spreads each call over all cores
      .max_wait = 10s,  // a call that would wait for longer is rejected, and the client gets 503
  };
  auto cpu = app.pool("model", options);

  auto embed = cpu.batcher<std::string, Vector>({.max_size = 32, .max_weight = 4096}, embed_all);
  app.get("/embed/{text}", [embed](http::Request request) -> Task<Vector> {
    const std::string text = request.param("text");
    co_return co_await embed(text, text.size());  // the weight, such as its tokens or pixels
  });

  const auto load = [](LoadProgress& progress) {
    auto next = std::make_unique<Index>();
    for (int part = 0; part < kParts && !is_cancelled(); ++part) {
      next->read_part(part);
      progress.report(part + 1, kParts);
    }
    return next;
  };
  const auto warm_up = [cpu](const auto& next) { return cpu.run([next] { next->nearest({}, {}); }); };
  auto index = app.resource<Index>("index", load, {.warm_up = warm_up});

  app.background("refresh", [index]() -> Task<> {
    for (;;) {
      co_await sleep(1h);
      const Result<> reloaded = co_await index.reload().result();
      if (!reloaded) log::warning("keeping the old index", {{"error", reloaded.error().to_string()}});
    }
  });
}

TEST(ExistingCodeGuide, loads_in_parts_and_weighs_inputs) {
  TestService model("model", load_in_parts);
  EXPECT_EQ(model.get("/embed/pan").status, 200);
  EXPECT_EQ(model.get("/embed/" + std::string(4097, 'x')).status, 400);
}

struct Quote {
  int cents = 0;
};

struct Feed {
  void request(const std::string&, std::function<void(const Quote&)> answer) {
    thread = std::jthread([call = std::move(answer)] { call(Quote{1990}); });
  }
  std::jthread thread;
};

Task<int> price_of(Feed& feed, std::string symbol) {
  const Quote quote = co_await from_callback<Quote>([&](const Completer<Quote>& done) { feed.request(symbol, done); });
  co_return quote.cents;
}

TEST(ExistingCodeGuide, awaits_a_callback_and_takes_a_task_from_another_thread) {
  TestService service("prices", [](Service&) {});
  Service& app = service.app();
  Feed feed;
  std::future<Result<int>> price = app.submit([&feed] { return price_of(feed, "ACME"); });
  EXPECT_EQ(price.get(), 1990);
}

std::atomic<bool> is_serving = false;

void write_to_own_log(telemetry::LogLevel, std::string_view line) {
  if (line.contains(R"("serving")")) is_serving = true;
}
bool step_own_main_loop() { return !is_serving; }

int serve_as_guest(const std::vector<std::string>& arguments) {
  Service app("engine", Service::Guest{.arguments = arguments, .log = write_to_own_log});
  set_up(app);
  auto exit_code = std::async(std::launch::async, [&app] { return app.run(); });
  while (exit_code.wait_for(10ms) == std::future_status::timeout) {
    if (!step_own_main_loop()) app.stop();
  }
  return exit_code.get();
}

TEST(ExistingCodeGuide, a_guest_serves_until_its_host_stops_it) {
  EXPECT_EQ(serve_as_guest({"--listen", "127.0.0.1:0", "--etcd", "none", "--otlp", "none", "--kafka", "none"}), 0);
  EXPECT_TRUE(is_serving);
}

using IndexService = skerry::testing::EchoService;
using LookRequest = skerry::testing::EchoRequest;

struct Store {
  static Store open(const std::filesystem::path& directory) { return {directory}; }
  std::filesystem::path directory;
};

std::atomic<std::int64_t> last_token = 0;

Task<> compact_for_ever(std::int64_t token) {
  last_token = token;
  for (;;) co_await sleep(1h);
}

void hold_a_shard(Service& app) {
  const Slot slot = app.slot();
  auto store = app.resource<Store>("store", [slot] { return Store::open(slot.directory); });
  // If the leader dies, another instance takes over. A leader that loses the registry has its task cancelled.
  // A task that fails stops the service.
  app.lead("compaction", [](std::int64_t token) { return compact_for_ever(token); });
  app.serve<IndexService>(std::make_shared<skerry::testing::EchoImplementation>());
}

struct Found {
  std::vector<std::string> hits;
  bool partial = false;
};
BOOST_DESCRIBE_STRUCT(Found, (), (hits, partial))

Task<std::string> find_product(Shards<IndexService> shards, std::string id) {
  LookRequest request;
  request.set_text(id);
  const auto owner = co_await shards.owner_of(id);  // its calls never reach another slot
  const auto product = co_await owner->Look(request);
  co_return product.text();
}

Task<Found> search_everywhere(Shards<IndexService> shards, LookRequest request) {
  // With allow_partial, a slot that is down or late costs only its part.
  const auto results = co_await shards.gather({.timeout = 5s, .allow_partial = true},
                                              [&](IndexService& shard) { return shard.Look(request); });
  Found found{.hits = {}, .partial = !results.failures.empty()};
  for (const auto& [slot, answer] : results.answers) found.hits.push_back(answer.text());
  co_return found;
}

TEST(ShardsGuide, calls_the_owner_and_all_slots_and_elects_a_leader) {
  TestService index("index", hold_a_shard);
  EXPECT_TRUE(index.run([] { return skerry::testing::eventually([] { return last_token > 0; }); }));
  std::optional<Shards<IndexService>> shards;
  TestService front("front", [&](Service& app) { shards.emplace(app.shards<IndexService>(index.address())); });
  EXPECT_EQ(front.run([&] { return find_product(shards.value(), "product-7"); }), "product-7");
  LookRequest request;
  request.set_text("pan");
  EXPECT_EQ(to_json(front.run([&] { return search_everywhere(shards.value(), request); }).value()),
            R"({"hits":["pan"],"partial":false})");
}

}  // namespace
}  // namespace compute_guide
