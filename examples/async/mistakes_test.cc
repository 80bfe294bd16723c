// SPDX-License-Identifier: Apache-2.0
//
// The samples of docs/build/coroutine-mistakes.md, and those of docs/learn/async.md that block or throw.
#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <utility>

#include "skerry/async/blocking.h"
#include "skerry/async/catching.h"
#include "skerry/async/leak_check.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"

namespace {

using namespace skerry;

Task<> charge() { co_await Error::unavailable("the bank is down"); }

Task<> pay_wrongly(bool* undone) {
  try {
    co_await charge();
  } catch (...) {
    *undone = true;  // never runs
  }
}

Task<> pay(bool* undone) {
  Result<> charged = co_await charge().result();
  if (!charged) *undone = true;
  co_await std::move(charged);  // passes the error on
}

TEST(Mistakes, a_failure_skips_catch_blocks) {
  bool undone = false;
  EXPECT_FALSE(run_without_leaks([&] { return pay_wrongly(&undone); }));
  EXPECT_FALSE(undone);
  EXPECT_FALSE(run_without_leaks([&] { return pay(&undone); }));
  EXPECT_TRUE(undone);
}

thread_local std::string current_user;

Task<std::string> who_am_i(std::string user) {
  current_user = std::move(user);
  co_await yield();  // stands for any call that waits
  co_return current_user;
}

Task<std::string> two_requests() {
  auto [first, second] = co_await all(who_am_i("Ada"), who_am_i("Grace"));
  co_return first + ", " + second;
}

TEST(Mistakes, tasks_share_the_variables_of_their_thread) {
  EXPECT_EQ(run_without_leaks(two_requests), "Grace, Grace");
}

Task<> add_one(Mutex& mutex, int& total) {
  // Not a std::mutex: the next request would block the thread that this one needs.
  // Not a std::recursive_mutex: it would let that request in.
  const Mutex::Guard guard = co_await mutex.lock();
  const int before = total;
  co_await yield();
  total = before + 1;
}

Task<int> add_two_at_once() {
  Mutex mutex;
  int total = 0;
  co_await with_scope([&](Scope& scope) -> Task<> {
    for (int i = 0; i < 2; ++i) scope.go([&] { return add_one(mutex, total); });
    co_return;
  });
  co_return total;
}

TEST(Mistakes, a_mutex_may_be_held_across_an_await) { EXPECT_EQ(run_without_leaks(add_two_at_once), 2); }

// Not: const std::string& id, or std::string_view id
Task<std::string> name_of(std::string id) {
  co_await yield();
  co_return "user " + id;
}

Task<std::string> two_names() {
  const std::string first = co_await name_of("u1");  // safe even with a reference
  Task<std::string> task = name_of("u2");            // a reference would dangle after this line
  const std::string second = co_await std::move(task);
  co_return first + ", " + second;
}

TEST(Mistakes, a_task_owns_the_parameters_that_it_takes_by_value) {
  EXPECT_EQ(run_without_leaks(two_names), "user u1, user u2");
}

Task<int> remove_all(int* files) { co_return std::exchange(*files, 0); }

Task<int> clean_up(bool dry_run, int* files) {
  // Not: co_return dry_run ? 0 : co_await remove_all(files);
  if (dry_run) co_return 0;
  co_return co_await remove_all(files);
}

TEST(Mistakes, a_condition_in_its_own_statement_holds_with_every_compiler) {
  int files = 3;
  EXPECT_EQ(run_without_leaks([&] { return clean_up(true, &files); }), 0);
  EXPECT_EQ(run_without_leaks([&] { return clean_up(false, &files); }), 3);
}

struct Mail {
  std::string from;
  std::string to;
};

struct Reader {
  std::string next() { return std::to_string(++count); }
  int count = 0;
};

struct Postbox {
  Task<> say(std::string text) {
    sent += text + ";";
    co_return;
  }
  Task<> send(Mail mail) { return say(std::move(mail.from) + " to " + mail.to); }
  std::string sent;
};

Task<> one_step_at_a_time(Postbox& out, bool ok, std::string id) {
  Reader in;

  // An await, a call or a move behind ?, && or ||.
  // Not: co_await out.say(ok ? in.next() : "");
  const std::string text = ok ? in.next() : "";
  co_await out.say(text);

  // An await after other steps in braces, in a chain of calls, or with <<.
  // Not: const Mail reply{id, co_await name_of(id)};
  const std::string name = co_await name_of(id);
  const Mail reply{id, name};

  // Two such steps with the same object.
  // Not: co_await out.send({in.next(), in.next()});
  const Mail mail{in.next(), in.next()};
  co_await out.send(mail);
  co_await out.send(reply);
}

TEST(Mistakes, steps_in_statements_of_their_own_keep_their_order) {
  Postbox out;
  EXPECT_TRUE(run_without_leaks([&] { return one_step_at_a_time(out, false, "u1"); }));
  EXPECT_EQ(out.sent, ";1 to 2;u1 to user u1;");
}

Task<bool> has_file(std::string path) {
  co_return co_await blocking([&] { return std::filesystem::exists(path); });
}

Task<int> parse_port(std::string text) {
  co_return co_await catching("port", Code::kInvalidArgument, [&] { return std::stoi(text); });
}

TEST(Mistakes, code_that_blocks_or_throws_is_wrapped) {
  EXPECT_EQ(run_without_leaks([] { return has_file("/"); }), true);
  EXPECT_EQ(run_without_leaks([] { return parse_port("8080"); }), 8080);
  EXPECT_EQ(run_without_leaks([] { return parse_port("http"); }).error().to_string(), "INVALID_ARGUMENT: port: stoi");
}

}  // namespace
