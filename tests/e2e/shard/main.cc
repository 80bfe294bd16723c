// SPDX-License-Identifier: Apache-2.0
//
// A service whose instances each keep the keys of one slot as files, and elect one of them. A handler can be held for
// as long as a file exists.
#include <fstream>
#include <thread>

#include "skerry/async/blocking.h"
#include "skerry/grpc/testing/echo_service.h"
#include "skerry/schedule/job.h"
#include "skerry/service/shards.h"

namespace {

using namespace skerry;
using namespace std::chrono_literals;
using testing::EchoRequest;
using testing::EchoResponse;
using testing::EchoService;

void hold_while(const std::filesystem::path& file) {
  while (exists(file)) std::this_thread::sleep_for(10ms);  // tidy: allow(sleep) stands for work
}

class Keys final : public EchoService {
 public:
  explicit Keys(Slot slot) : slot_(std::move(slot)) {}

  Task<EchoResponse> Echo(EchoRequest key) override {
    if (!slot_.owns(key.text())) co_return Error::internal("{} is in another slot", key.text());
    std::ofstream(slot_.directory / key.text()) << "kept";
    co_return EchoResponse();
  }
  Task<EchoResponse> Look(EchoRequest) override {
    EchoResponse keys;
    for (const auto& file : std::filesystem::directory_iterator(slot_.directory))
      keys.set_number(keys.number() + (file.path().filename() == ".skerry-id" ? 0 : 1));
    co_return keys;
  }

 private:
  const Slot slot_;
};

void serve_slot(Service& app) {
  const Slot slot = app.slot();
  if (app.flag("--mark", false, "Whether it writes to its slot before run()", "SHARD_MARK"))
    std::filesystem::create_directory(slot.directory / ("opened-as-one-of-" + std::to_string(slot.count)));
  const auto shards = app.shards<EchoService>("shard");
  app.serve<EchoService>(std::make_shared<Keys>(slot));
  app.get("/shard/slot", [slot]() -> Task<http::Response> { co_return http::json(std::to_string(slot.index)); });
  app.put("/shard/keys/{key}", [shards](http::Request request) -> Task<> {
    EchoRequest key;
    key.set_text(request.param("key"));
    const auto owner = co_await shards.owner_of(key.text());
    co_await owner->Echo(key);
  });
  app.get("/shard/count/{how}", [shards](http::Request request) -> Task<std::map<std::string, int>> {
    const auto found = co_await shards.gather({.timeout = 2s, .allow_partial = request.param("how") == "some"},
                                              [](EchoService& one) { return one.Look({}); });
    std::map<std::string, int> counts;
    for (const auto& [number, keys] : found.answers) counts[std::to_string(number)] = keys.number();
    co_return counts;
  });
}

}  // namespace

int main(int argc, char** argv) {
  Service app("shard", argc, argv);
  const std::filesystem::path hold = app.flag("--hold", "", "The file that holds handlers", "SHARD_HOLD");
  app.runtime_options().hang_timeout = app.flag("--hang-timeout", 10min, "See RuntimeOptions");
  if (app.flag("--keys", true, "Whether it has a slot", "SHARD_KEYS")) serve_slot(app);
  if (app.flag("--start-hook", false, "Whether its description is incomplete", "SHARD_START_HOOK")) {
    const bool adds_job = app.flag("--late-job", false, "Whether that hook adds a job", "SHARD_LATE_JOB");
    if (adds_job) (void)app.database();
    app.on_start([&app, adds_job]() -> Task<> {
      if (adds_job) app.schedule("late", 1s, [](schedule::Run) -> Task<> { co_return log::info("late job runs"); });
      co_return;
    });
  }
  if (app.flag("--job", false, "Whether it has a job", "SHARD_JOB")) {
    app.schedule("held", 1s, {.lease_timeout = 5s}, [hold](schedule::Run) -> Task<> {
      log::info("job begins");
      hold_while(hold);
      log::info(is_cancelled() ? "job was cancelled" : "job ends");
      co_return;
    });
  }
  if (app.flag("--own-describe", false, "Whether it declares --describe")) app.flag("--describe", false, "Its own");
  app.get("/late-slot", [&app]() -> Task<http::Response> { co_return http::json(std::to_string(app.slot().index)); });
  app.get("/hold", [hold]() -> Task<> {
    log::info("holding");
    co_return hold_while(hold);
  });
  app.lead("sweeper", [hold](std::int64_t) {
    return blocking([hold] {
      log::info("sweeping");
      while (!is_cancelled()) std::this_thread::sleep_for(10ms);  // tidy: allow(sleep) stands for work
      hold_while(hold);
      log::info("swept");
    });
  });
  return app.run();
}
