// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/route_tree.h"

#include <tuple>
#include <utility>

#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/routing/path.h"
#include "skerry/http/internal/characters.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kRepeatAmbiguity = "which value of a repeated header or query parameter a server reads";

bool lists_method(const Route& route, std::string_view method) {
  // Some frameworks ignore the case, so "delete" must not get past a route for DELETE.
  return std::ranges::any_of(route.methods, [&](const std::string& listed) { return IgnoringCase()(listed, method); });
}

bool allows_method(const Route& route, std::string_view method) {
  if (route.methods.empty()) return !is_never_routed(method);
  return lists_method(route, method) || (IgnoringCase()(method, "HEAD") && lists_method(route, "GET"));
}

/// A route for all listeners may stand behind one for some.
bool share_a_listener(const RouteListenerKeys& a, const RouteListenerKeys& b) {
  if (!a.names || !b.names) return !a.names && !b.names;
  return std::ranges::any_of(*a.names, [&](const std::string& name) { return b.has(name); });
}

/// Lower comes first. An explicit HEAD takes precedence over one that GET implies.
auto entry_rank(const RouteTree::Entry& entry) {
  const Route& route = *entry.route;
  return std::tuple(entry.pattern.is_prefix, !entry.pattern.regex, !entry.pattern.final_slash.has_value(),
                    -std::ssize(entry.headers) - std::ssize(entry.query),
                    route.match_headers_regex.size() + route.match_query_regex.size(), !lists_method(route, "HEAD"));
}

bool matches_case(const PathPattern& pattern, std::string_view key) {
  if (pattern.regex && !pattern.regex->matches(key)) return false;
  return std::ranges::all_of(pattern.segments, [&](const PathPattern::Segment& segment) {
    return take_segment(key) == segment.text || segment.is_variable;
  });
}

template <class Pairs>
bool has_values(const Pairs& pairs, const std::vector<RouteTree::Condition>& conditions, RouteTree::Lookup& lookup) {
  bool contradicted = false;
  for (const auto& [wanted_name, wanted, regex] : conditions) {
    bool matched = false;
    for (const auto& [name, value] : pairs) {
      if (!reads_as_header(name, wanted_name)) continue;
      if (regex ? !regex->matches_value(value) : !value_matches(wanted, value)) {
        contradicted = true;
      } else if (name == wanted_name) {
        matched = true;
      }
    }
    if (!matched) return false;
  }
  if (contradicted) lookup.ambiguity = kRepeatAmbiguity;
  return true;
}

/// Whether a lenient server would take a parameter of another spelling for that of a condition.
bool hides_query_values(const RouteTree::Entry& entry, const http::Query& query, std::string_view text) {
  const std::vector<std::string> names = lenient_query_names(text);
  return std::ranges::any_of(entry.query, [&](const RouteTree::Condition& condition) {
    const auto is_wanted = [&](std::string_view name) { return reads_as_header(name, condition.name); };
    const auto is_exact = [&](const auto& parameter) { return parameter.first == condition.name; };
    return condition.wanted != "*" &&
           std::ranges::count_if(names, is_wanted) > std::ranges::count_if(query.parameters(), is_exact);
  });
}

bool meets_conditions(const RouteTree::Entry& entry, RouteTree::Lookup& lookup) {
  if (!has_values(lookup.request->headers, entry.headers, lookup)) return false;
  if (entry.query.empty()) return true;
  const Result<http::Query> query = http::Query::parse(lookup.request->query());
  if (!query) lookup.ambiguity = "how a server reads its malformed query";
  if (!query || !has_values(query->parameters(), entry.query, lookup)) return false;
  if (hides_query_values(entry, *query, lookup.request->query())) lookup.ambiguity = kRepeatAmbiguity;
  return true;
}

Result<> add_expressions(std::string_view key, const std::map<std::string, std::string>& expressions,
                         std::vector<RouteTree::Condition>& conditions) {
  for (const auto& [name, text] : expressions) {
    Result<std::shared_ptr<const PathRegex>> regex = PathRegex::make(text);
    if (!regex) return fail(std::move(regex).error().annotate(fmt::format("{}.{}", key, name)));
    conditions.push_back({name, text, *std::move(regex)});
  }
  return {};
}

}  // namespace

Result<RouteTree::Entry> RouteTree::Entry::of(const Route& route, PathPattern pattern) {
  Entry entry{.route = &route, .pattern = std::move(pattern), .listeners = &route.settings.get<RouteListenerKeys>()};
  for (const auto& [name, wanted] : route.match_headers) entry.headers.push_back({name, wanted});
  for (const auto& [name, wanted] : route.match_query) entry.query.push_back({name, wanted});
  Result<> added = add_expressions("match_headers_regex", route.match_headers_regex, entry.headers);
  if (added) added = add_expressions("match_query_regex", route.match_query_regex, entry.query);
  if (!added) return fail(std::move(added));
  return entry;
}

bool RouteTree::Entry::overlaps(const Entry& other) const {
  const Route& a = *route;
  const Route& b = *other.route;
  const auto same = [](const PathPattern::Segment& x, const PathPattern::Segment& y) {
    return x.is_variable || x == y;
  };
  const auto regex_of = [](const PathPattern& of) { return of.regex ? of.regex->identity() : ""; };
  return pattern.is_prefix == other.pattern.is_prefix && pattern.final_slash == other.pattern.final_slash &&
         regex_of(pattern) == regex_of(other.pattern) && headers == other.headers && query == other.query &&
         std::ranges::equal(pattern.segments, other.pattern.segments, same) &&
         (a.methods.empty() || b.methods.empty() ||
          std::ranges::any_of(a.methods, [&](const std::string& method) { return lists_method(b, method); }));
}

std::size_t IgnoringCase::operator()(std::string_view text) const {
  std::size_t hash = 0;
  for (const unsigned char byte : text) hash = hash * 131 + (byte | 0x20U);
  return hash;
}

bool IgnoringCase::operator()(std::string_view a, std::string_view b) const {
  return http::internal::equals_ignoring_case(a, b);
}

Result<> RouteTree::add(Entry entry) {
  RouteTree* node = this;
  for (const PathPattern::Segment& segment : entry.pattern.segments) {
    std::unique_ptr<RouteTree>& child = segment.is_variable ? node->variable_ : node->literals_[segment.text];
    if (!child) child = std::make_unique<RouteTree>();
    node = child.get();
  }
  const auto collides = [&](const Entry& other) {
    return entry.overlaps(other) && share_a_listener(*entry.listeners, *other.listeners);
  };
  if (std::ranges::any_of(node->entries_, collides)) {
    return fail(Error::invalid_argument(
        "another route has the same {} and method; give each its own methods or listeners, or remove one",
        entry.pattern.is_prefix ? "prefix" : "path"));
  }
  const auto place = std::ranges::find_if(node->entries_, [&](const Entry& other) {
    return entry_rank(entry) < entry_rank(other) || (!other.listeners->names && entry.overlaps(other));
  });
  node->entries_.insert(place, std::move(entry));
  return {};
}

bool RouteTree::find_below(std::string_view rest, Lookup& lookup) const {
  const bool is_whole_path = rest.size() <= 1;
  if (const std::string_view segment = take_segment(rest); !segment.empty()) {
    const auto literal = literals_.find(segment);
    if (literal != literals_.end() && literal->second->find_below(rest, lookup)) return true;
    if (variable_ && variable_->find_below(rest, lookup)) return true;
  }
  return find_here(is_whole_path, lookup);
}

bool RouteTree::find_here(bool is_whole_path, Lookup& lookup) const {
  const auto matches = [&](const Entry& entry) {
    const PathPattern& pattern = entry.pattern;
    if (pattern.final_slash.has_value() && *pattern.final_slash != lookup.key.ends_with('/')) return false;
    return (is_whole_path || pattern.is_prefix) && (!pattern.regex || pattern.regex->matches_in_any_case(lookup.key)) &&
           meets_conditions(entry, lookup);
  };
  const auto is_closed = [&](const Entry& entry) {
    return !lookup.listener.empty() && !entry.listeners->has(lookup.listener);
  };
  for (const Entry& entry : entries_) {
    if (is_closed(entry)) {
      if (matches(entry)) lookup.closed.emplace_back(this, &entry);
      continue;
    }
    // The routes after an expression are less specific, so they get the same care as a shorter prefix does below.
    if (entry.pattern.regex && matches(entry) && !matches_case(entry.pattern, lookup.key))
      lookup.in_other_case.push_back(entry.route);
    if (allows_method(*entry.route, lookup.method) && matches_case(entry.pattern, lookup.key) && matches(entry)) {
      lookup.found = &entry;
      lookup.deciding = &entry;
      lookup.node = this;
      return true;
    }
  }
  for (const Entry& entry : entries_) {
    const Route& route = *entry.route;
    if (is_closed(entry) || !matches(entry)) continue;
    if (!matches_case(entry.pattern, lookup.key)) {
      lookup.in_other_case.push_back(entry.route);
      continue;
    }
    if (lookup.allow.empty()) lookup.deciding = &entry;
    lookup.node = this;
    lookup.allow.insert(route.methods.begin(), route.methods.end());
    if (route.methods.empty()) lookup.allow.insert({"DELETE", "GET", "OPTIONS", "PATCH", "POST", "PUT"});
    if (allows_method(route, "HEAD")) lookup.allow.insert("HEAD");
  }
  return !lookup.allow.empty();
}

}  // namespace skerry::platform::gateway
