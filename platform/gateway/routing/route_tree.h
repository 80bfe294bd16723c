// SPDX-License-Identifier: Apache-2.0
//
// RouteTree indexes the routes of one host by path segment, so that a lookup's cost does not depend on their number.
// Only routes with the same path are tried in turn.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "platform/gateway/listener_keys.h"
#include "platform/gateway/routing/path_pattern.h"
#include "skerry/http/head.h"

namespace skerry::platform::gateway {

/// Hash and equality that ignore ASCII case.
struct IgnoringCase {
  using is_transparent = void;
  std::size_t operator()(std::string_view text) const;
  bool operator()(std::string_view a, std::string_view b) const;
};

class RouteTree {
 public:
  /// On a header or a query parameter.
  struct Condition {
    std::string name;
    std::string wanted;
    /// Null unless `wanted` is an expression.
    std::shared_ptr<const PathRegex> regex = nullptr;

    bool operator==(const Condition& other) const {
      return name == other.name && wanted == other.wanted && !regex == !other.regex;
    }
  };
  struct Entry {
    const Route* route = nullptr;
    PathPattern pattern;
    std::vector<Condition> headers = {};
    std::vector<Condition> query = {};
    const RouteListenerKeys* listeners = nullptr;

    /// Whether the two match a common request, on whichever listener, and neither is more specific.
    bool overlaps(const Entry& other) const;
    /// Fails with INVALID_ARGUMENT for a malformed expression.
    static Result<Entry> of(const Route& route, PathPattern pattern);
  };
  struct Lookup {
    std::string_view method;
    /// The path's routing key.
    std::string_view key;
    const http::RequestHead* request = nullptr;
    /// If not empty, the routes of other listeners are passed over.
    std::string_view listener = {};

    const Entry* found = nullptr;
    /// `found`, or else the first route that has added to `allow`, and the node that has it.
    const Entry* deciding = nullptr;
    const RouteTree* node = nullptr;
    /// Not empty if routes match in everything but the method.
    std::set<std::string_view> allow = {};
    /// Why an upstream might attribute the request to another route; otherwise empty.
    std::string_view ambiguity = {};
    /// The routes of other listeners that match the path, in any case, and would have come first.
    std::vector<std::pair<const RouteTree*, const Entry*>> closed = {};
    /// The more specific routes that differ from the path only in case.
    std::vector<const Route*> in_other_case = {};
  };

  /// Fails if another route matches the same requests. The route must outlive the tree.
  Result<> add(Entry entry);
  /// Returns whether it set `found` or `allow`.
  bool find(Lookup& lookup) const { return find_below(lookup.key, lookup); }

 private:
  bool find_below(std::string_view rest, Lookup& lookup) const;
  bool find_here(bool is_whole_path, Lookup& lookup) const;

  std::unordered_map<std::string, std::unique_ptr<RouteTree>, IgnoringCase, IgnoringCase> literals_;
  std::unique_ptr<RouteTree> variable_;
  /// In order of precedence.
  std::vector<Entry> entries_;
};

/// Compares a header, cookie or query value with a condition, in which a final "*" matches any rest.
inline bool value_matches(std::string_view wanted, std::string_view value) {
  return wanted.ends_with('*') ? value.starts_with(wanted.substr(0, wanted.size() - 1)) : value == wanted;
}

/// CONNECT opens a tunnel, and TRACE echoes headers that the client must not see (RFC 9110 section 9.3).
inline bool is_never_routed(std::string_view method) {
  return IgnoringCase()(method, "CONNECT") || IgnoringCase()(method, "TRACE");
}

}  // namespace skerry::platform::gateway
