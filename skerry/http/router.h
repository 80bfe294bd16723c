// SPDX-License-Identifier: Apache-2.0
//
// Router maps a method and a path to a handler. A pattern is literal text, with `{name}` for one whole segment and a
// final `{name...}` for the rest of the path. The most specific pattern wins, regardless of registration order: literal
// text, then `{name}`, then `{name...}`, compared segment by segment from the left, with backtracking.
//
//   Router<Handler> router;
//   co_await router.add("GET", "/users/{id}", get_user);
//   co_await router.add("GET", "/files/{path...}", get_file);
//   auto match = router.find("GET", "/users/u%201");
//   if (match.outcome == RouteOutcome::kFound) use(*match.value, match.parameters);  // {{"id", "u 1"}}
//
// A lookup walks a radix tree, so its cost depends on the path length, not on the number of routes. Lookups are
// thread-safe once all routes have been added.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "skerry/http/message.h"

namespace skerry::http {

/// The method of a route that matches every method.
inline constexpr std::string_view kAnyMethod = "*";
/// The maximum length of a pattern, and its maximum number of variables.
inline constexpr std::size_t kMaxPatternBytes = 1024;
inline constexpr std::size_t kMaxPatternVariables = 16;

enum class RouteOutcome : std::uint8_t {
  kFound,
  kNotFound,          ///< No pattern matches the path: 404.
  kMethodNotAllowed,  ///< Patterns match, but none for this method: 405 with `allow`.
  kMalformedPath,     ///< The path has a malformed escape or an encoded NUL: 400.
};

namespace internal {

/// The radix tree behind Router. Maps a method and a path to a route index.
class RouteTree {
 public:
  struct Match {
    RouteOutcome outcome = RouteOutcome::kNotFound;
    std::uint32_t route = 0;
    PathParameters parameters;
    std::vector<std::string> allow;
  };

  RouteTree();
  ~RouteTree();
  RouteTree(const RouteTree&) = delete;
  RouteTree& operator=(const RouteTree&) = delete;

  /// Returns the new route's index, counting from 0.
  Result<std::uint32_t> add(std::string_view method, std::string_view pattern);
  Match find(std::string_view method, std::string_view path) const;

 private:
  struct Node;
  struct Walk;
  static Node& insert_literal(Node& start, std::string_view text);
  static bool walk(const Node& node, std::string_view rest, Walk& state);
  static bool accept(const Node& node, Walk& state);

  std::unique_ptr<Node> root_;
  /// The names of each route's variables; routes are numbered in the order of `add`.
  std::vector<std::vector<std::string>> variables_;
};

}  // namespace internal

template <class T>
class Router {
 public:
  struct Match {
    RouteOutcome outcome = RouteOutcome::kNotFound;
    /// The route's value; null unless found. Valid while the router lives.
    const T* value = nullptr;
    /// The pattern as it was added, suitable as a metric label. Valid while the router lives.
    std::string_view pattern = {};
    PathParameters parameters = {};
    /// For kMethodNotAllowed: the methods that the path supports, sorted.
    std::vector<std::string> allow = {};
  };

  /// Adds a route. The pattern must start with '/', each variable must be a whole segment with a unique name of
  /// letters, digits and '_', and `{name...}` must come last; otherwise the error is INVALID_ARGUMENT. Fails with
  /// ALREADY_EXISTS if another route matches exactly the same requests.
  Result<> add(std::string_view method, std::string_view pattern, T value) {
    if (Result<std::uint32_t> added = tree_.add(method, pattern); !added) return fail(std::move(added));
    routes_.push_back({std::string(pattern), std::move(value)});
    return {};
  }

  /// Finds the route for a method and a percent-encoded path without query. HEAD falls back to the GET route. `{name}`
  /// matches one non-empty segment; `{name...}` may match an empty string. An encoded slash never separates segments.
  Match find(std::string_view method, std::string_view path) const {
    internal::RouteTree::Match found = tree_.find(method, path);
    Match match{.outcome = found.outcome, .parameters = std::move(found.parameters), .allow = std::move(found.allow)};
    if (found.outcome == RouteOutcome::kFound) {
      match.value = &routes_[found.route].value;
      match.pattern = routes_[found.route].pattern;
    }
    return match;
  }

  std::size_t size() const { return routes_.size(); }

 private:
  struct Route {
    std::string pattern;
    T value;
  };
  internal::RouteTree tree_;
  std::deque<Route> routes_;
};

}  // namespace skerry::http
