// SPDX-License-Identifier: Apache-2.0
#include "bench/compute/crunch.h"
#include "work.skerry.h"

#include "skerry/async/runtime.h"
#include "skerry/service/compute.h"

namespace {

using namespace skerry;
using bench::Rounds;

class Work final : public bench::Work {
 public:
  explicit Work(ComputePool cpu) : cpu_(std::move(cpu)) {}

  Task<Rounds> Plain(Rounds rounds) override {
    rounds.set_value(bench::crunch(rounds.value()));
    co_return rounds;
  }
  Task<Rounds> Pooled(Rounds rounds) override {
    rounds.set_value(co_await cpu_.run([&] { return bench::crunch(rounds.value()); }));
    co_return rounds;
  }
  Task<Rounds> Quick(Rounds rounds) override { co_return rounds; }

 private:
  const ComputePool cpu_;
};

}  // namespace

int main(int argc, char** argv) {
  Service app("work", argc, argv);
  app.runtime_options().spare_workers = app.flag("--spare-workers", true, "See RuntimeOptions");
  app.serve<bench::Work>(std::make_shared<Work>(app.pool("cpu")));
  return app.run();
}
