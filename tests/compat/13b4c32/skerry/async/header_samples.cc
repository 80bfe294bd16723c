// SPDX-License-Identifier: Apache-2.0
//
// The samples from this module's public headers, with the declarations they need. Compiled, but never linked or run.
#include <fmt/core.h>
#include <gtest/gtest.h>

#include <csignal>
#include <string>
#include <vector>

#include "skerry/async/blocking.h"
#include "skerry/async/broadcast.h"
#include "skerry/async/catching.h"
#include "skerry/async/channel.h"
#include "skerry/async/channel_ends.h"
#include "skerry/async/condition.h"
#include "skerry/async/crash_report.h"
#include "skerry/async/finally.h"
#include "skerry/async/go.h"
#include "skerry/async/leak_check.h"
#include "skerry/async/live.h"
#include "skerry/async/once.h"
#include "skerry/async/parallel_map.h"
#include "skerry/async/race.h"
#include "skerry/async/recover.h"
#include "skerry/async/runtime.h"
#include "skerry/async/rw_lock.h"
#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/signals.h"
#include "skerry/async/single_flight.h"
#include "skerry/async/sync.h"
#include "skerry/async/task.h"
#include "skerry/async/task_info.h"
#include "skerry/async/ticker.h"
#include "skerry/async/timeout.h"
#include "skerry/async/with.h"

using namespace skerry;
using namespace std::chrono_literals;

using Id = std::string;
struct Avatar {};
struct Limits {};
struct Order {};
struct Page {};
struct Price {};
struct Report {};
struct Request {};
struct Row {
  bool deleted;
};
struct User {
  User(Row, Avatar);
};
struct Session {
  Task<Row> one(Id);
  Task<> close();
};
struct Pool {
  Task<Session> open();
};
struct Avatars {
  Task<Avatar> get(Id);
};
struct Users {
  Task<User> GetUser(Request);
  Task<User> load(Id);
};
struct Plugin {
  Task<Page> render(Request);
};

extern Session database;
extern Avatars avatars;
void apply(const Limits&);
void handle(Order);
void poll();
void show(Price);
void use(int);
Result<std::string> read_file(const std::string&);
Task<Report> build_report(int);
Task<int> compute();
Task<> discard(int);
Task<Page> fetch(int);
Task<int> load();
Task<> pipeline();
Task<> publish(int);
Task<> release(int);
Task<> upload(int);

Task<User> load(std::string id) {
  Row row = co_await database.one(id);
  if (row.deleted) co_return Error::not_found("no user {}", id);
  Result<Avatar> avatar = co_await avatars.get(id).result();
  co_return User(row, avatar ? *avatar : Avatar());
}

Task<> produce(SendChannel<int> out) {
  for (int i = 0; i < 10; ++i) co_await out.send(i);
  out.close();
}
Task<> consume(ReceiveChannel<int> in) {
  while (std::optional<int> value = co_await in.receive()) use(*value);
}

Task<> blocking_sample(std::string path) {
  std::string text = co_await blocking([path] { return read_file(path); });
}

Task<> broadcast_sample(Price price) {
  Broadcast<Price> prices({.buffer = 100, .slow = SlowSubscriber::kMissesOldest});
  auto subscription = prices.subscribe();
  co_await prices.send(price);
  while (std::optional<Price> price = co_await subscription.receive()) show(*price);
}

Task<> channel_sample() {
  Channel<int> channel(8);
  go(
      [](Channel<int> out) -> Task<> {
        co_await out.send(1);
        out.close();
      },
      channel);
  while (std::optional<int> value = co_await channel.receive()) use(*value);
}

Task<> condition_sample(Mutex& mutex, Condition& not_empty, std::vector<int>& queue) {
  auto guard = co_await mutex.lock();
  while (queue.empty()) co_await not_empty.wait(guard);
}

Task<> finally_sample(int lease, int file) {
  Report report = co_await finally(build_report(lease), [&] { return release(lease); });
  co_await finally(upload(file), [&](bool succeeded) { return succeeded ? publish(file) : discard(file); });
}

void go_sample(const Channel<int>& channel) {
  go([](Channel<int> out) -> Task<> { co_await out.send(1); }, channel);
}

void leak_check_sample() {
  Result<> ended = run_without_leaks([]() -> Task<> { co_await pipeline(); });
  EXPECT_TRUE(ended) << ended.error().message();
}

Task<> live_sample() {
  Live<Limits> limits(Limits{});
  auto now = limits.get();
  Live<Limits>::Watcher watcher = limits.watch();
  for (;;) apply(*co_await watcher.changed());
}

Task<> once_sample(Once& once, int& table) {
  co_await once.run([&]() -> Task<> { table = co_await load(); });
}

Task<> parallel_map_sample(std::vector<Id> ids) {
  std::vector<User> users = co_await parallel_map(ids, 8, [](Id id) -> Task<User> { return load(std::move(id)); });
}

Task<> race_sample(int mirror_a, int mirror_b) { Page page = co_await race(fetch(mirror_a), fetch(mirror_b)); }

Task<> recover_sample(Plugin& plugin, Request request) {
  std::expected<Page, CaughtPanic> page = co_await recovered(plugin.render(request));
  if (!page) co_await page.error().error();
}

void runtime_sample() {
  Runtime runtime({.workers = 2});
  Result<int> answer = runtime.run([]() -> Task<int> { co_return co_await compute(); });
}

Task<> rw_lock_sample(RwLock& lock) { auto guard = co_await lock.read(); }

Task<> scope_sample(User& left, User& right, Id a, Id b) {
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> { left = co_await load(a); });
    scope.go([&]() -> Task<> { right = co_await load(b); });
    co_return;
  });
}

Task<> select_sample(Channel<Order> orders, Channel<bool> done) {
  std::optional<Order> order;
  switch (co_await select(orders.on_receive(order), done.on_send(true), after(1s))) {
    case 0:
      if (order) handle(*order);
      break;
    case 1:
      break;
    case 2:
      co_await Error::deadline_exceeded("no order within a second");
  }
}

void signals_sample() {
  SignalSet signals({SIGINT, SIGTERM});
  Runtime runtime;
  Result<int> signal = runtime.run([&] { return signals.next(); });
}

class UserCache {
  Task<> single_flight_sample(Id id) {
    SingleFlight<std::string, User> loads;
    User user = co_await loads.run(id, [this, id] { return users_.load(id); });
  }

  Users users_;
};

struct Image {};
Image load_image(const std::string& path);

Task<> catching_sample(std::string text, std::string path) {
  int port = co_await catching("port", Code::kInvalidArgument, [&] { return std::stoi(text); });
  Image image = co_await blocking([path] { return catching("load image", [&] { return load_image(path); }); });
}

Task<> sync_sample(Mutex& mutex) { auto guard = co_await mutex.lock(); }

Task<> task_info_sample() {
  for (const TaskInfo& task : co_await Runtime::current().tasks()) fmt::print("{}", task.text());
}

Task<> ticker_sample(Channel<int> jobs, std::optional<int> job) {
  Ticker ticker(100ms);
  for (;;) {
    co_await ticker.tick();
    poll();
  }
  co_await select(jobs.on_receive(job), ticker.on_tick());
}

Task<> timeout_sample(Users& users, Request request, Event& event) {
  User user = co_await with_timeout(200ms, users.GetUser(request));
  Result<> signalled = co_await with_timeout(1s, event.wait()).result();
}

Task<> with_sample(Pool& pool, Id id) {
  Row row = co_await with(co_await pool.open(), [&](Session& session) -> Task<Row> { return session.one(id); });
}

int main() { report_crashes(); }
