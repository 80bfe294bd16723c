// SPDX-License-Identifier: Apache-2.0
//
// Turns a text into a vector. Concurrent calls reach the model as batches, on all cores.
#include "examples/search/embed/model.h"
#include "search.skerry.h"

#include "skerry/service/compute.h"

namespace {

using namespace skerry;
using namespace search::v1;
using namespace std::chrono_literals;
using search::Model;

class Embedder final : public EmbedService {
 public:
  explicit Embedder(Batcher<std::string, std::vector<float>> embed) : embed_(std::move(embed)) {}

  Task<Embedding> Embed(Text request) override {
    const std::vector<float> values = co_await embed_(request.text(), request.text().size());
    Embedding embedding;
    embedding.mutable_values()->Add(values.begin(), values.end());
    co_return embedding;
  }

 private:
  const Batcher<std::string, std::vector<float>> embed_;
};

}  // namespace

int main(int argc, char** argv) {
  Service app("embed", argc, argv);
  const std::string folder = app.flag("--model", "model", "The folder of the model", "SEARCH_MODEL");
  const std::size_t batch_size = app.flag("--batch-size", 8U, "The most texts in one call of the model");
  const auto cpu = app.pool("model", {.max_wait = 1s});
  const auto warm_up = [cpu](const std::shared_ptr<Model>& next) { return cpu.run([next] { (*next)({"warm"}, {}); }); };
  const auto model =
      app.resource<Model>("model", [folder] { return search::load_model(folder); }, {.warm_up = warm_up});
  const auto embed = cpu.batcher<std::string, std::vector<float>>(
      {.max_size = batch_size, .max_weight = 4096},
      [model](const std::vector<std::string>& texts, const std::stop_token& stop) {
        return (*model.get())(texts, stop);
      });
  app.serve<EmbedService>(std::make_shared<Embedder>(embed));
  return app.run();
}
