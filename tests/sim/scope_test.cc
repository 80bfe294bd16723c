// SPDX-License-Identifier: Apache-2.0
//
// Model-based test of scopes: random trees of scopes whose members sleep, fail, panic, exceed deadlines and run
// shielded cleanup. The model predicts how a tree ends and at which millisecond. If several members fail
// simultaneously, it accepts any of them.
#include "skerry/async/scope.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <limits>
#include <set>
#include <string>
#include <vector>

#include "tests/support/long_form.h"

#include "skerry/async/panic.h"
#include "skerry/async/sleep.h"
#include "skerry/async/timeout.h"
#include "skerry/base/defer.h"
#include "skerry/base/ids.h"
#include "skerry/sim/seeds.h"
#include "skerry/sim/simulation.h"

namespace skerry {
namespace {

using std::chrono::milliseconds;

constexpr int kNever = std::numeric_limits<int>::max();
constexpr int kLatest = 30;
constexpr unsigned kWorkers = 2;
constexpr std::string_view kDeadline = "deadline exceeded";

/// A scope whose body runs alongside its children for a while, then ends as specified.
struct Node {
  enum class End { kSuccess, kError, kPanic } end = End::kSuccess;
  std::string name;
  /// Milliseconds since the tree started. Always even, while deadlines are odd, so they never coincide.
  int works_until = 0;
  int deadline = kNever;
  /// The work continues after cancellation.
  bool shielded = false;
  std::vector<Node> children;
};

/// Faults besides deadlines. Shields and panics are never mixed: if a panic occurs while a cancelled scope awaits a
/// shielded member, whether it is reported depends on which other tasks were cancelled.
enum class Trouble { kErrorsAndShielded, kErrorsAndPanics };

Node random_tree(Trouble trouble, int depth, int* count) {
  Node node{.name = "node " + std::to_string(++*count)};
  node.works_until = static_cast<int>(2 * random_below(kLatest));
  if (random_below(4) == 0) node.deadline = static_cast<int>(2 * random_below(kLatest) + 1);
  if (random_below(8) == 0) {
    node.end = Node::End::kError;
  } else if (random_below(6) == 0) {
    node.shielded = trouble == Trouble::kErrorsAndShielded;
    if (trouble == Trouble::kErrorsAndPanics) node.end = Node::End::kPanic;
  }
  for (std::uint64_t left = depth > 0 ? random_below(4) : 0; left > 0; --left) {
    node.children.push_back(random_tree(trouble, depth - 1, count));
  }
  return node;
}

/// The outcome of a tree that is not cancelled externally.
struct Expected {
  int at = 0;
  /// Empty on success; otherwise the names of the nodes whose failure may be reported.
  std::set<std::string> failures;
};

/// Returns the tree's end time if it is cancelled at `cancelled`.
int end_of(const Node& node, int cancelled);

/// The first failure in the scope itself.
Expected first_failure(const Node& node);

Expected expect(const Node& node) {
  const int at = end_of(node, kNever);
  // Applies even if the scope has already failed and is still waiting for a shielded member.
  if (node.deadline <= at) return {at, {std::string(kDeadline)}};
  return {at, first_failure(node).failures};
}

Expected first_failure(const Node& node) {
  Expected first{.at = kNever};
  const auto add = [&](int at, const std::set<std::string>& failures) {
    if (failures.empty() || at > first.at) return;
    if (at < first.at) first = {at, {}};
    first.failures.insert(failures.begin(), failures.end());
  };
  if (node.end != Node::End::kSuccess) add(node.works_until, {node.name});
  for (const Node& child : node.children) {
    const Expected ended = expect(child);
    add(ended.at, ended.failures);
  }
  return first;
}

int end_of(const Node& node, int cancelled) {
  const int stop = std::min({cancelled, node.deadline, first_failure(node).at});
  int end = node.shielded ? node.works_until : std::min(node.works_until, stop);
  for (const Node& child : node.children) end = std::max(end, end_of(child, stop));
  return end;
}

class RunningTree {
 public:
  Task<> run(const Node* node) {
    if (node->deadline == kNever) {
      co_await run_scope(node);
    } else {
      co_await with_timeout(milliseconds(node->deadline), run_scope(node));
    }
  }
  int alive() const { return alive_; }

 private:
  Task<> run_scope(const Node* node) {
    co_await with_scope([this, node](Scope& scope) -> Task<> {
      for (const Node& child : node->children) {
        scope.go_on(Runtime::current().worker(random_below(kWorkers)), &RunningTree::run, this, &child);
      }
      co_await work(node);
    });
  }

  Task<> work(const Node* node) {
    ++alive_;
    const Defer gone([this] { --alive_; });
    if (node->shielded) {
      co_await shielded(std::chrono::hours(1), wait(node->works_until));
    } else {
      co_await wait(node->works_until);
    }
    if (node->end == Node::End::kPanic) panic(node->name);
    if (node->end == Node::End::kError) co_await Error::aborted("{}", node->name);
  }

  static Task<> wait(int until) { co_await sleep(milliseconds(until)); }

  int alive_ = 0;
};

Task<std::string> failure_of(Task<> task) {
  try {
    const Result<> result = co_await task.result();
    co_return result ? "" : result.error().message();
  } catch (const Panic& caught) {
    co_return caught.what();
  }
}

TEST(ScopeSimulation, scope_tree_timing_and_outcome_match_model) {
  sim::for_each_seed(skerry::testing::seeds_out_of(10'000), [](std::uint64_t seed) {
    sim::Simulation simulation({.seed = seed, .workers = kWorkers});
    int count = 0;
    const auto trouble = random_below(2) == 0 ? Trouble::kErrorsAndShielded : Trouble::kErrorsAndPanics;
    const Node tree = random_tree(trouble, 3, &count);
    const Expected expected = expect(tree);
    const Result<> outcome = simulation.run([&]() -> Task<> {
      RunningTree running;
      const auto begun = steady_now();
      const std::string failure = co_await failure_of(running.run(&tree));
      EXPECT_EQ(running.alive(), 0);
      // A wait of n milliseconds ends at millisecond n + 1.
      EXPECT_EQ(steady_now() - begun, milliseconds(expected.at + 1));
      EXPECT_TRUE(expected.failures.empty() ? failure.empty() : expected.failures.contains(failure)) << failure;
    });
    EXPECT_TRUE(outcome) << outcome.error().to_string();
  });
}

}  // namespace
}  // namespace skerry
