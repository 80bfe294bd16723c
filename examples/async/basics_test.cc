// SPDX-License-Identifier: Apache-2.0
//
// The Skerry samples of docs/learn/async.md. go/basics_test.go has the Go versions, with the same names and order.
#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "skerry/async/channel_ends.h"
#include "skerry/async/go.h"
#include "skerry/async/leak_check.h"
#include "skerry/async/panic.h"
#include "skerry/async/recover.h"
#include "skerry/async/scope.h"
#include "skerry/async/select.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/async/with.h"
#include "skerry/base/defer.h"

namespace {

using namespace skerry;
using namespace std::chrono_literals;

struct User {
  std::string name;
};

struct Page {
  User user;
  int orders = 0;
};

Task<User> load_user(std::string id) {
  if (id != "u1") co_return Error::not_found("no user {}", id);
  co_return User{.name = "Ada"};
}

Task<std::string> greeting(std::string id) {
  const User user = co_await load_user(std::move(id));
  co_return "hello " + user.name;
}

Task<std::string> greeting_for_all(std::string id) {
  Result<std::string> text = co_await greeting(std::move(id)).result();
  if (!text && text.error().code() == Code::kNotFound) co_return "hello stranger";
  co_return co_await std::move(text);
}

TEST(Basics, errors) {
  EXPECT_EQ(run_without_leaks([] { return greeting_for_all("u1"); }), "hello Ada");
  EXPECT_EQ(run_without_leaks([] { return greeting_for_all("u2"); }), "hello stranger");
}

Task<int> count_orders(std::string) { co_return 3; }

Task<Page> load_page(std::string id) {
  Page page;
  co_await with_scope([&](Scope& scope) -> Task<> {
    scope.go([&]() -> Task<> { page.user = co_await load_user(id); });
    scope.go([&]() -> Task<> { page.orders = co_await count_orders(id); });
    co_return;
  });
  co_return page;
}

Task<Page> load_page_in_short(std::string id) {
  auto [user, orders] = co_await all(load_user(id), count_orders(id));
  co_return Page{user, orders};
}

TEST(Basics, goroutines) {
  for (const auto load : {load_page, load_page_in_short}) {
    const Result<Page> page = run_without_leaks([&] { return load("u1"); });
    ASSERT_TRUE(page);
    EXPECT_EQ(page->user.name, "Ada");
    EXPECT_EQ(page->orders, 3);
    EXPECT_EQ(run_without_leaks([&] { return load("u2"); }).error(), Error::not_found("no user u2"));
  }
}

Task<> produce(SendChannel<int> numbers) {
  const Defer close([&] { numbers.close(); });
  for (int i = 1; i <= 3; ++i) co_await numbers.send(i);
}

Task<int> consume() {
  const Channel<int> numbers(2);
  go(produce, numbers);
  int sum = 0;
  while (std::optional<int> number = co_await numbers.receive()) sum += *number;
  co_return sum;
}

TEST(Basics, channels) { EXPECT_EQ(run_without_leaks(consume), 6); }

Task<std::string> next_order(ReceiveChannel<std::string> orders, ReceiveChannel<bool> stop) {
  std::optional<std::string> order;
  std::optional<bool> stopped;
  switch (co_await select(orders.on_receive(order), stop.on_receive(stopped), after(20ms))) {
    case 0:
      co_return order ? "order " + *order : "no more orders";
    case 1:
      co_return "stopped";
    default:
      co_return "no order yet";
  }
}

TEST(Basics, select) {
  const Channel<std::string> orders(1);
  const Channel<bool> stop(0);
  const auto next = [&] { return next_order(orders, stop); };
  EXPECT_EQ(run_without_leaks(next), "no order yet");
  EXPECT_TRUE(orders.try_send("o1"));
  EXPECT_EQ(run_without_leaks(next), "order o1");
  stop.close();
  EXPECT_EQ(run_without_leaks(next), "stopped");
}

struct Session {
  Task<std::string> query(std::string) { co_return "Ada"; }
  Task<> close() { co_return; }
};

Task<Session> open_session() { co_return Session(); }

Task<std::string> read_name() {
  Session session = co_await open_session();
  co_return co_await with(std::move(session), [](Session& open) { return open.query("select name"); });
}

TEST(Basics, defer) { EXPECT_EQ(run_without_leaks(read_name), "Ada"); }

Task<std::string> search(std::string text) {
  co_await sleep(1h);
  co_return "found " + text;
}

Task<std::string> quick_search(std::string text) { co_return co_await with_timeout(5ms, search(std::move(text))); }

TEST(Basics, context) {
  EXPECT_EQ(run_without_leaks([] { return quick_search("tea"); }).error().code(), Code::kDeadlineExceeded);
}

Task<std::string> render(std::string text) {
  if (text.empty()) panic("no template");
  co_return "<p>" + text + "</p>";
}

Task<std::string> render_safely(std::string text) {
  const std::expected<std::string, CaughtPanic> page = co_await recovered(render(std::move(text)));
  co_return page ? *page : "sorry: " + page.error().message;
}

TEST(Basics, panics) {
  EXPECT_EQ(run_without_leaks([] { return render_safely(""); }), "sorry: no template");
  EXPECT_EQ(run_without_leaks([] { return render_safely("tea"); }), "<p>tea</p>");
}

}  // namespace
