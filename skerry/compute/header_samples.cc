// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers. A test compiles this file; nothing runs it.
#include "skerry/compute/callback.h"
#include "skerry/compute/pool.h"
#include "skerry/compute/resource.h"

using namespace skerry;
using namespace std::chrono_literals;

using Vector = std::vector<float>;
struct Index {
  static Index read(const char* path);
  std::vector<int> nearest(const Vector& wanted, std::stop_token stop) const;
};
std::vector<Vector> embed_all(std::span<const std::string> texts);

Task<> compute(Index index) {
  ComputePool cpu("search", {.max_wait = 100ms});
  auto embed = cpu.batcher<std::string, Vector>({.max_size = 32}, embed_all);
  Vector wanted = co_await embed("red shoes");
  auto hits = co_await cpu.run([&](std::stop_token stop) { return index.nearest(wanted, stop); });
}

Task<> load() {
  Resource<Index> index("index", [] { return Index::read("index.bin"); });
  co_await index.reload();
  std::shared_ptr<Index> current = index.get();
}

struct Quote {};
struct Feed {
  void request(std::string symbol, std::function<void(const Quote&)> answer);
};

Task<> call_back(Feed feed) {
  Quote quote = co_await from_callback<Quote>([&](Completer<Quote> done) { feed.request("ACME", done); });
}
