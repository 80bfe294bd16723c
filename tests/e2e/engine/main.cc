// SPDX-License-Identifier: Apache-2.0
//
// A service around a library that has a thread of its own and an index in the file ENGINE_FOLDER/index. The index
// loads for as long as the file `slow` exists there, and a cache is cold for as long as `cold` does.
#include <spawn.h>
#include <sys/wait.h>

#include <array>
#include <csignal>
#include <fstream>
#include <thread>

#include "skerry/async/sleep.h"
#include "skerry/service/compute.h"

namespace {

using namespace skerry;
using namespace std::chrono_literals;

[[gnu::constructor]] void start_library_thread() {
  std::thread([] {
    for (;;) ::pause();
  }).detach();
}

std::string read_index(const std::filesystem::path& folder, const LoadProgress& progress) {
  progress.report(1, 2);
  while (exists(folder / "slow") && !is_cancelled()) std::this_thread::sleep_for(10ms);  // tidy: allow(sleep) polls
  std::string word;
  if (!(std::ifstream(folder / "index") >> word)) throw std::runtime_error("the index is damaged");
  return word;
}

bool child_ends_by_sigterm() {
  std::array<const char*, 3> words{"sleep", "100", nullptr};
  pid_t child = 0;
  int status = 0;
  if (::posix_spawnp(&child, words[0], nullptr, nullptr, const_cast<char**>(words.data()), environ) != 0) return false;
  ::kill(child, SIGTERM);
  ::kill(child, SIGKILL);
  ::waitpid(child, &status, 0);
  return WTERMSIG(status) == SIGTERM;
}

[[gnu::noinline]] int crunch() {
  int rounds = 0;
  for (const auto end = steady_now() + 50ms; steady_now() < end;) ++rounds;
  return rounds;
}

}  // namespace

int main(int argc, char** argv) {
  Service app("engine", argc, argv);
  const std::filesystem::path folder = app.flag("--folder", "", "Where the index is", "ENGINE_FOLDER");
  const auto cpu = app.pool("cpu");
  const auto index = app.resource<const std::string>("index", std::bind_front(read_index, folder));
  const Live<bool> warm = app.readiness("warm");
  app.background("warm the cache", [=]() -> Task<> {
    while (exists(folder / "cold")) co_await sleep(10ms);
    warm.set(true);
  });
  // As a library does that is initialised late.
  app.on_start([]() -> Task<> {
    std::signal(SIGTERM, SIG_DFL);
    co_return;
  });
  app.get("/engine", [=]() -> Task<http::Response> { co_return http::text(*index.get(), *warm.get() ? 200 : 418); });
  app.get("/engine/child", [=]() -> Task<http::Response> {
    co_return http::text(fmt::format("{}", co_await cpu.run(child_ends_by_sigterm)));
  });
  app.get("/engine/crunch",
          [=]() -> Task<http::Response> { co_return http::text(fmt::format("{}", co_await cpu.run(crunch))); });
  app.get("/take-sigterm", []() -> Task<> {
    std::signal(SIGTERM, SIG_DFL);
    for (struct sigaction now{}; now.sa_handler == SIG_DFL; ::sigaction(SIGTERM, nullptr, &now)) co_await sleep(10ms);
  });
  app.get("/warm/{state}", [=](http::Request request) -> Task<> {
    warm.set(request.param("state") == "yes");
    co_return;
  });
  return app.run();
}
