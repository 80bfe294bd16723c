// SPDX-License-Identifier: Apache-2.0
#include "skerry/compute/resource.h"

#include "skerry/compute/testing/helpers.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using namespace compute_test;

/// Cannot be moved, and must not be made or freed on a worker.
struct LargeIndex {
  explicit LargeIndex(std::atomic<int>& counter) : alive(counter) {
    EXPECT_LE(++alive, 2);
    EXPECT_EQ(Worker::current(), nullptr);
  }
  LargeIndex(LargeIndex&&) = delete;
  ~LargeIndex() {
    --alive;
    EXPECT_EQ(Worker::current(), nullptr);
  }
  std::atomic<int>& alive;
};

TEST(Resource, at_most_two_versions_exist_and_the_last_reader_frees_none_on_its_worker) {
  std::atomic<int> alive = 0;
  const Resource<const LargeIndex> index("index", [&] { return LargeIndex(alive); }, {.release_timeout = 200ms});
  EXPECT_THROW(index.get(), Panic);
  run_test([&](Scope&) -> Task<> {
    co_await index.reload();
    auto first = index.get();
    co_await index.reload();
    EXPECT_NE(index.get(), first);
    EXPECT_TRUE((co_await outcome_of(index.reload())).contains("still in use"));
    first.reset();
    co_await testing::eventually([&] { return alive == 1; });
    co_await index.reload();
  });
  EXPECT_EQ(alive, 1);
  EXPECT_EQ(index.status().version, 3U);
}

TEST(Resource, keeps_its_version_whatever_goes_wrong_with_the_next) {
  int attempt = 0;
  const auto load = [&]() -> Result<std::unique_ptr<int>> {
    if (++attempt == 2) return fail(Error::not_found("no file"));
    if (attempt == 3) throw std::runtime_error("damaged");
    return attempt == 4 ? nullptr : std::make_unique<int>(attempt);
  };
  const auto warm_up = [](std::shared_ptr<int> value) -> Task<> {
    if (*value == 5) co_await Error::internal("wrong answer");
  };
  const Resource<int> model("model", load, {.warm_up = warm_up});
  run_test([&](Scope&) -> Task<> {
    co_await model.reload();
    for (const char* cause : {"no file", "damaged", "null pointer", "wrong answer"}) {
      const Result<> loaded = co_await model.reload().result();
      EXPECT_TRUE(loaded.error().is_server_fault() && loaded.error().message().contains(cause)) << cause;
      EXPECT_TRUE(model.status().error.contains(cause));
      EXPECT_EQ(*model.get(), 1);
    }
    co_await model.reload();
  });
  EXPECT_EQ(*model.get(), 6);
  EXPECT_EQ(model.status().error, "");
}

TEST(Resource, a_load_that_gives_up_is_not_used) {
  const Resource<int> model("model",
                            [] {
                              block_until(is_cancelled);
                              return 1;
                            },
                            {.load_timeout = 20ms});
  run_test([&](Scope&) -> Task<> {
    EXPECT_TRUE((co_await outcome_of(model.reload())).contains("raise load_timeout"));
    EXPECT_FALSE(co_await with_timeout(1ms, model.reload()).result());
  });
  EXPECT_EQ(model.status().version, 0U);
  EXPECT_FALSE(model.status().is_loading);
}

TEST(Resource, shows_its_progress_and_calls_during_a_load_share_the_next) {
  std::atomic<int> callers = 0;
  const Resource<int> model("model", [&](const LoadProgress& progress) {
    progress.report(1, 4);
    block_until([&] { return callers == 5; });
    return std::make_shared<int>(1);
  });
  run_test([&](Scope& scope) -> Task<> {
    scope.go([&] { return model.reload(); });
    co_await testing::eventually([&] { return model.status().progress == 0.25; });
    EXPECT_TRUE(model.status().is_loading);
    for (int i = 0; i < 5; ++i)
      scope.go([&] {
        ++callers;
        return model.reload();
      });
  });
  EXPECT_EQ(model.status().version, 2U);
}

}  // namespace
}  // namespace skerry
