// SPDX-License-Identifier: Apache-2.0
//
// What skerry_check_lifetimes reports, and what it must accept. CMakeLists.txt supplies its pragmas.
#include <functional>
#include <string>
#include <utility>

#include "skerry/async/finally.h"
#include "skerry/async/go.h"
#include "skerry/async/scope.h"
#include "skerry/async/sync.h"
#include "skerry/async/timeout.h"

namespace skerry {

using namespace std::chrono_literals;

Task<> by_reference(const std::string& id);
Task<> by_value(std::string id);
SKERRY_COPIES_ARGUMENTS Task<> copying(const std::string& id) { return by_value(id); }
Task<> plain_wrapper(std::string id) { return by_value(std::move(id)); }
struct Store {
  Task<> load();
};

// These tasks are only stored; task_misuse.cc checks that warning.
#pragma clang diagnostic ignored "-Wunused-variable"

void stored_tasks_that_dangle() {
  Task<> argument = by_reference("a");  // expected-error {{will be destroyed at the end of the full-expression}}
  Task<> object = Store().load();       // expected-error {{will be destroyed at the end of the full-expression}}
  // expected-error@+1 {{will be destroyed at the end of the full-expression}}
  Task<> wrapped = with_timeout(1s, by_reference("a"));
  // expected-error@+1 {{will be destroyed at the end of the full-expression}}
  Task<> captures = [&]() -> Task<> { co_await object; }();  // tidy: allow(capture) the mistake under test
}

Task<> returned_task_that_dangles() {
  const std::string id = "a";
  return by_reference(id);  // expected-error {{stack memory associated with local variable 'id' returned}}
}

Task<> correct_uses(std::string id, Event& event, Scope& scope) {
  co_await by_reference("a");
  Result<> result = co_await with_timeout(1s, by_reference("a")).result();
  Task<> named = by_reference(id);
  Task<> owned = by_value(id + "a");
  Task<> copied = copying("a");
  Task<> wait = with_timeout(1s, event.wait());
  Task<> cleaned = finally(by_value("a"), [&] { return by_value(id); });
  const std::function<Task<>(std::string)> function = [](std::string key) { return by_value(std::move(key)); };
  Task<> erased = function("a");
  go(by_value, "a");
  scope.go(function, "a");
}

}  // namespace skerry

#include <lifetimes_end.h>
