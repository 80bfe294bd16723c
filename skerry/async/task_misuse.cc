// SPDX-License-Identifier: Apache-2.0
//
// Wrong uses of tasks that must not compile. See channel_misuse.cc for how to read it.
#include "skerry/async/finally.h"
#include "skerry/async/go.h"
#include "skerry/async/race.h"
#include "skerry/async/scope.h"
#include "skerry/async/sleep.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"

namespace skerry {

using namespace std::chrono_literals;

Task<int> load(std::string id);
int compute();

// expected-error@*:* {{a Task can already fail: write Task<T>, not Task<Result<T>>}}
using DoubleResult = Task<Result<int>>::value_type;
// expected-error@*:* {{a Task can already fail: write Task<>, not Task<Error>}}
using OnlyAnError = Task<Error>::value_type;
// expected-error@*:* {{a task owns its result: return a value or a pointer}}
using Reference = Task<int&>::value_type;

void what_waits_is_awaited(Mutex& mutex, Semaphore& semaphore, Event& event) {
  load("a");  // expected-error {{ignoring return value}}
  // expected-error@+1 {{has no effect unless awaited: co_await sleep(1s)}}
  sleep(1s);            // tidy: allow(sleep) never runs
  yield();              // expected-error {{has no effect unless awaited: co_await yield()}}
  mutex.lock();         // expected-error {{has no effect unless awaited: co_await mutex.lock()}}
  semaphore.acquire();  // expected-error {{has no effect unless awaited: co_await semaphore.acquire()}}
  event.wait();         // expected-error {{ignoring return value}}
}

void a_task_is_started_by_its_function_and_the_arguments(Scope& scope) {
  // expected-note@*:* {{because 'skerry::Task<int>' does not satisfy 'TaskFunction'}}
  go(load("a"));        // expected-error {{no matching function for call to 'go'}}
  go(compute);          // expected-error {{no matching function for call to 'go'}}
  go(load);             // expected-error {{no matching function for call to 'go'}}
  scope.go(load("a"));  // expected-error {{no matching member function for call to 'go'}}
}

Task<> a_race_has_one_prize(Task<int> number, Task<std::string> text) {
  // expected-note@*:* {{because 'std::is_same_v<std::basic_string<char>, int>' evaluated to false}}
  co_await race(std::move(number), std::move(text));  // expected-error {{no matching function for call to 'race'}}
}

Task<> with_timeout_needs_an_awaitable(Event& event) {
  // expected-error@*:* 2 {{expected a Task or another awaitable, such as event.wait() or channel.receive()}}
  co_await with_timeout(1s, compute());
  co_await with_timeout(1s, event);
  // expected-error@*:* {{call .result() on the outer task: with_timeout(1s, task).result()}}
  co_await with_timeout(1s, load("a").result());
}

struct Pinned : std::suspend_never {
  Pinned() = default;
  Pinned(Pinned&&) = delete;
};

Task<> a_stored_task_cannot_own_an_immovable_awaiter(Event& event) {
  co_await with_timeout(1s, Pinned());
  Task<> owning = with_timeout(1s, event.wait());  // expected-error {{unused variable 'owning'}}
  [[maybe_unused]] Task<> dangling =
      with_timeout(1s, Pinned());  // expected-error {{will be destroyed at the end of the full-expression}}
}

Task<> release();

Task<> finally_needs_a_task_and_a_function() {
  // expected-error@*:* 2 {{finally: the clean-up must be a function that takes () or (bool) and returns Task<>}}
  co_await finally(load("a"), release());
  co_await finally(load("a"), [] {});
  // expected-error@*:* {{finally: the body must be a Task, or a function without parameters that returns one}}
  co_await finally(compute, release);
}

}  // namespace skerry
