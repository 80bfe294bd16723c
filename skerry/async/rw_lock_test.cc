// SPDX-License-Identifier: Apache-2.0
#include "skerry/async/rw_lock.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <deque>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/async/testing/helpers.h"
#include "skerry/testing/eventually.h"

namespace skerry {
namespace {

using namespace std::chrono_literals;
using async_test::run_on;
using async_test::until_waiting;
using skerry::testing::eventually;

TEST(RwLock, readers_share_and_writers_exclude_across_workers) {
  std::atomic<int> readers = 0;
  std::atomic<int> writers = 0;
  int written = 0;
  Result<> result = run_on(4, [&]() -> Task<> {
    RwLock lock;
    co_await with_scope([&](Scope& scope) -> Task<> {
      for (std::size_t i = 0; i < 8; ++i) {
        scope.go_on(Runtime::current().worker(i % 4), [&, i]() -> Task<> {
          for (int n = 0; n < 200; ++n) {
            if (i % 4 == 0) {
              auto guard = co_await lock.write();
              EXPECT_EQ(++writers, 1);
              EXPECT_EQ(readers, 0);
              ++written;
              if (n % 16 == 0) co_await yield();
              --writers;
            } else {
              auto guard = co_await lock.read();
              ++readers;
              EXPECT_EQ(writers, 0);
              if (n % 16 == 0) co_await yield();
              --readers;
            }
          }
        });
      }
      co_return;
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(written, 400);
}

TEST(RwLock, makes_a_reader_wait_behind_a_waiting_writer) {
  std::vector<std::string> order;
  Result<> result = run_on(1, [&]() -> Task<> {
    RwLock lock;
    auto reading = co_await lock.read();
    {
      auto together = co_await lock.read();
    }
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        auto guard = co_await lock.write();
        order.emplace_back("writer");
      });
      co_await until_waiting("write lock", 1);
      for (int i = 0; i < 2; ++i) {
        scope.go([&]() -> Task<> {
          auto guard = co_await lock.read();
          order.emplace_back("reader");
        });
      }
      co_await until_waiting("read lock", 2);
      EXPECT_TRUE(order.empty());
      reading.unlock();
      reading.unlock();
    });
  });
  EXPECT_TRUE(result);
  EXPECT_EQ(order, (std::vector<std::string>{"writer", "reader", "reader"}));
}

TEST(RwLock, admits_readers_queued_behind_a_cancelled_writer) {
  Result<> result = run_on(1, []() -> Task<> {
    RwLock lock;
    bool give_up = false;
    auto reading = co_await lock.read();
    co_await with_scope([&](Scope& scope) -> Task<> {
      scope.go([&]() -> Task<> {
        (void)co_await with_scope([&](Scope& writing) -> Task<> {
          writing.go([&]() -> Task<> { auto guard = co_await lock.write(); });
          co_await eventually([&] { return give_up; }, {.poll_interval = 0ms});
          writing.cancel();
        }).result();
      });
      co_await until_waiting("write lock", 1);
      scope.go([&]() -> Task<> { auto together = co_await lock.read(); });
      co_await until_waiting("read lock", 1);
      give_up = true;
    });
  });
  EXPECT_TRUE(result);
}

TEST(RwLock, may_be_destroyed_by_the_task_that_it_woke) {
  Result<> result = run_on(2, []() -> Task<> {
    for (int i = 0; i < 500; ++i) {
      auto lock = std::make_unique<RwLock>();
      auto held = co_await lock->write();
      go_on(
          Runtime::current().worker(1), "unlock",
          [](RwLock::Guard<RwLock::Mode::kWrite> guard) -> Task<> {
            guard.unlock();
            co_return;
          },
          std::move(held));
      auto guard = co_await lock->write();
      guard.unlock();
    }
  });
  EXPECT_TRUE(result);
}

// Whether the grant or the cancellation comes first, the lock is free afterwards.
TEST(RwLock, is_not_leaked_when_cancellation_races_with_grant) {
  Result<> result = run_on(2, []() -> Task<> {
    RwLock lock;
    for (int i = 0; i < 300; ++i) {
      auto held = co_await lock.write();
      std::atomic<bool> cancel = false;
      co_await with_scope([&](Scope& scope) -> Task<> {
        scope.go_on(Runtime::current().worker(1), [&]() -> Task<> {
          (void)co_await with_scope([&](Scope& inner) -> Task<> {
            inner.go([&]() -> Task<> { auto guard = co_await lock.write(); });
            co_await eventually([&] { return cancel.load(); }, {.poll_interval = 0ms});
            inner.cancel();
          }).result();
        });
        co_await until_waiting("write lock", 1);
        cancel = true;
        held.unlock();
        auto reading = co_await lock.read();
      });
      auto free = co_await lock.write();
    }
  });
  EXPECT_TRUE(result);
}

// A minimal reference model of the lock: a request queue and the current holders.
struct Model {
  struct Request {
    int id;
    bool write;
  };
  std::deque<Request> queue;
  std::vector<Request> inside;

  void settle() {
    const auto writes = [](const Request& request) { return request.write; };
    while (!queue.empty() && std::ranges::none_of(inside, writes) && (!queue.front().write || inside.empty())) {
      inside.push_back(queue.front());
      queue.pop_front();
    }
  }
};

struct Client {
  bool inside = false;
  bool leave = false;
  bool ended = false;
  Scope* scope = nullptr;
};

Task<> use(RwLock* lock, Client* client, bool write) {
  (void)co_await with_scope([&](Scope& scope) -> Task<> {
    client->scope = &scope;
    auto stay = [](Client* of) -> Task<> {
      of->inside = true;
      co_await eventually([of] { return of->leave; }, {.poll_interval = 0ms});
      of->inside = false;
    };
    if (write) {
      auto guard = co_await lock->write();
      co_await stay(client);
    } else {
      auto guard = co_await lock->read();
      co_await stay(client);
    }
  }).result();
  client->ended = true;
}

Task<> step(std::mt19937& random, RwLock& lock, Scope& scope, Model& model, std::deque<Client>& clients) {
  const auto pick = [&](const auto& list) { return static_cast<std::ptrdiff_t>(random() % list.size()); };
  const unsigned action = random() % 4;
  if (action == 0 && !model.inside.empty()) {
    auto chosen = model.inside.begin() + pick(model.inside);
    clients[static_cast<std::size_t>(chosen->id)].leave = true;
    model.inside.erase(chosen);
  } else if (action == 1 && !model.queue.empty()) {
    auto chosen = model.queue.begin() + pick(model.queue);
    clients[static_cast<std::size_t>(chosen->id)].scope->cancel();
    model.queue.erase(chosen);
  } else {
    const bool write = random() % 3 == 0;
    model.queue.push_back({static_cast<int>(clients.size()), write});
    scope.go(use, &lock, &clients.emplace_back(), write);
  }
  model.settle();
  for (int i = 0; i < 20; ++i) co_await yield();
}

void check(const Model& model, const std::deque<Client>& clients) {
  for (std::size_t i = 0; i < clients.size(); ++i) {
    const auto same = [i](const Model::Request& request) { return static_cast<std::size_t>(request.id) == i; };
    EXPECT_EQ(clients[i].inside, std::ranges::any_of(model.inside, same)) << "request " << i;
    const bool gone = std::ranges::none_of(model.inside, same) && std::ranges::none_of(model.queue, same);
    EXPECT_EQ(clients[i].ended, gone) << "request " << i;
  }
}

TEST(RwLock, matches_model_for_every_seed) {
  for (unsigned seed = 1; seed <= 30 && !::testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Result<> result = run_on(1, [&]() -> Task<> {
      std::mt19937 random(seed);
      RwLock lock;
      Model model;
      std::deque<Client> clients;
      co_await with_scope([&](Scope& scope) -> Task<> {
        for (int i = 0; i < 60; ++i) {
          co_await step(random, lock, scope, model, clients);
          check(model, clients);
        }
        for (Client& client : clients) client.leave = true;
      });
    });
    EXPECT_TRUE(result);
  }
}

}  // namespace
}  // namespace skerry
