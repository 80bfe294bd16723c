// SPDX-License-Identifier: Apache-2.0
//
// One shard of the vector index. It follows the catalogue's events, keeps the vectors of its own products in its slot's
// directory, and builds hnswlib's graph from them at each start.
#include <hnswlib/hnswlib.h>

#include <cstring>

#include "search.skerry.h"

#include "skerry/events/service_bus.h"
#include "skerry/service/compute.h"
#include "skerry/service/shards.h"
#include "skerry/sql/database.h"

namespace {

using namespace skerry;
using namespace search::v1;

constexpr std::size_t kDimensions = 384;
constexpr std::size_t kCandidates = 200;

struct Stored {
  std::int64_t id = 0;
  /// Empty for a product that was deleted.
  sql::Blob vector;
};
BOOST_DESCRIBE_STRUCT(Stored, (), (id, vector))

class Index final : public IndexService {
 public:
  /// hnswlib cannot grow during a search, so the pool must have one thread.
  explicit Index(ComputePool thread) : thread_(std::move(thread)) { graph_.setEf(kCandidates); }

  Task<Neighbours> Nearest(NearestRequest request) override {
    if (request.wanted().values_size() != kDimensions || request.limit() > kCandidates)
      co_return Error::invalid_argument("expected {} values and a limit of at most {}", kDimensions, kCandidates);
    auto nearest =
        co_await thread_.run([&] { return graph_.searchKnn(request.wanted().values().data(), request.limit()); });
    Neighbours found;
    for (; !nearest.empty(); nearest.pop())
      (*found.mutable_similarity())[static_cast<std::int64_t>(nearest.top().second)] = 1 - nearest.top().first;
    co_return found;
  }

  Task<> put(Stored product) {
    return thread_.run([this, product = std::move(product)]() -> Result<> {
      const std::string& bytes = product.vector.bytes;
      if (bytes.empty()) {
        if (listed_.erase(product.id) > 0) graph_.markDelete(product.id);
        return {};
      }
      std::array<float, kDimensions> values{};
      if (bytes.size() != sizeof values)
        return fail(
            Error::data_loss("product {} has no vector of {} values; rebuild the index", product.id, kDimensions));
      std::memcpy(values.data(), bytes.data(), bytes.size());
      if (graph_.cur_element_count == graph_.max_elements_) graph_.resizeIndex(2 * graph_.max_elements_);
      graph_.addPoint(values.data(), product.id);
      listed_.insert(product.id);
      return {};
    });
  }

 private:
  const ComputePool thread_;
  hnswlib::InnerProductSpace space_{kDimensions};
  hnswlib::HierarchicalNSW<float> graph_{&space_, 1024};
  std::unordered_set<std::int64_t> listed_;
};

Task<> load(sql::Database* db, std::shared_ptr<Index> index) {
  for (std::int64_t after = 0;;) {
    const auto page = co_await db->query<Stored>("select * from vectors where id > ? order by id limit 1000", after);
    if (page.empty()) co_return;
    for (const Stored& product : page) co_await index->put(product);
    after = page.back().id;
  }
}

}  // namespace

int main(int argc, char** argv) {
  Service app("index", argc, argv);
  const Slot slot = app.slot();
  // Another number of slots moves products, so it gets new files, and new groups that read the topic from its start.
  const std::string shard = fmt::format("{}-of-{}", slot.name, slot.count);
  app.database_options().url = slot.directory / (shard + ".db");
  sql::Database& db = app.database({"create table vectors (id integer primary key, vector blob not null)"});
  const auto index = std::make_shared<Index>(app.pool("graph", {.threads = 1}));
  const auto embedder = app.client<EmbedService>();
  app.serve<IndexService>(index);
  app.on_start([&db, index] { return load(&db, index); });

  // A backlog must leave the model some room for searches.
  app.events()->options().max_parallel = 8;
  app.events()->subscribe<ProductChanged>("products", shard, [=, &db](ProductChanged change) -> Task<> {
    if (!slot.owns(std::to_string(change.id()))) co_return;
    Stored product{.id = change.id(), .vector = {}};
    if (!change.name().empty()) {
      Text name;
      name.set_text(change.name());
      const auto values = (co_await embedder->Embed(name)).values();
      product.vector.bytes.assign(reinterpret_cast<const char*>(values.data()), values.size() * sizeof(float));
    }
    // Both may be repeated, as they are after a crash between them.
    co_await index->put(product);
    co_await db.execute("replace into vectors (id, vector) values (?, ?)", product.id, product.vector);
  });
  return app.run();
}
