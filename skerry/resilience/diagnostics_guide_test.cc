// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/operate/diagnostics.md.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <memory>
#include <stdexcept>

#include "skerry/async/go.h"
#include "skerry/async/leak_check.h"
#include "skerry/async/recover.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/resilience/supervised.h"

namespace shop {
namespace {

using namespace skerry;

struct Plugin {
  Task<std::string> render(std::string name) {
    if (name.empty()) throw std::invalid_argument("a page without a name");
    co_return "the page " + name;
  }
};

Task<std::string> part_of_page(Plugin& plugin, std::string name) {
  std::expected<std::string, CaughtPanic> page = co_await recovered(plugin.render(name));
  if (!page) {
    fmt::print("{}\n{}\n", page.error().message, page.error().origin);
    co_return "this part of the page is missing";
  }
  co_return *std::move(page);
}

struct Cache {
  int refreshed = 0;
  Event done;
};

Task<> refresh(std::shared_ptr<Cache> cache) {
  if (++cache->refreshed == 1) co_await Error::unavailable("the source is away");
  cache->done.set();
}

Task<> import_all() { co_await yield(); }

TEST(DiagnosticsGuide, page_renders_without_panicking_part) {
  const Result<> ended = run_without_leaks([]() -> Task<> {
    Plugin plugin;
    EXPECT_EQ(co_await part_of_page(plugin, "a"), "the page a");
    EXPECT_EQ(co_await part_of_page(plugin, ""), "this part of the page is missing");
  });
  EXPECT_TRUE(ended);
}

TEST(DiagnosticsGuide, a_supervised_task_runs_again_after_a_failure) {
  const auto cache = std::make_shared<Cache>();
  const Result<> ended = run_without_leaks([&]() -> Task<> {
    go_named("refresh", supervised({.max_restarts = 5}, refresh), cache);
    co_await cache->done.wait();
  });
  EXPECT_TRUE(ended);
  EXPECT_EQ(cache->refreshed, 2);
}

TEST(DiagnosticsGuide, an_import_leaves_no_task_behind) {
  const Result<> ended = run_without_leaks([]() -> Task<> { co_await import_all(); });
  EXPECT_TRUE(ended) << ended.error().message();
}

}  // namespace
}  // namespace shop
