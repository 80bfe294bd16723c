// SPDX-License-Identifier: Apache-2.0
//
// A profile, or the difference between two, as the JSON of the dashboard's API: the top functions and a flame graph.
// docs/reference/dashboard-api.md describes the fields. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/json.h"
#include "skerry/http/message.h"
#include "skerry/http/uri.h"
#include "skerry/profile/internal/profile.h"
#include "skerry/profile/internal/profile_kind.h"

namespace skerry::profile {

/// A flame graph loses its narrowest boxes beyond this number.
inline constexpr std::size_t kMaxFlameNodes = 5'000;
inline constexpr std::size_t kMaxTopFunctions = 1'000;
inline constexpr std::size_t kMaxListedRoutes = 200;

/// The query parameters that say how to show a profile.
struct ProfileView {
  static constexpr std::array<std::string_view, 5> kParameters{"kind", "objects", "route", "format", "limit"};
  enum class Format : std::uint8_t { kFlame, kTop, kPprof };

  /// Fails with INVALID_ARGUMENT, also for a parameter that is neither in kParameters nor in `others`.
  static Result<ProfileView> read(const http::Query& query, const std::vector<std::string_view>& others);

  ProfileKind kind = kCpuKind;
  /// Whether to count objects or samples instead of bytes or time.
  bool objects = false;
  std::string route = {};
  Format format = Format::kFlame;
  std::size_t limit = 100;
};

struct ProfileFunction {
  std::string name;
  std::string file;
  std::int64_t line = 0;
  /// "service", "skerry" or "library", going by its name and file.
  std::string owner;
};
BOOST_DESCRIBE_STRUCT(ProfileFunction, (), (name, file, line, owner))

/// `self` is what was sampled in the function itself, and `total` includes what it called.
struct TopFunction {
  std::string name;
  std::string file;
  /// Where most of `self` was sampled, or else most of `total`.
  std::int64_t line = 0;
  std::int64_t self = 0;
  std::int64_t total = 0;
  std::optional<std::int64_t> base_self = {};
  std::optional<std::int64_t> base_total = {};
  /// Those of its heaviest stack, innermost first, and that stack's route.
  std::vector<std::string> callers = {};
  std::string route = {};
  /// If the function is not the service's own: the call in that stack by which the service's code reached it.
  std::optional<ProfileFunction> called_from = {};
};
BOOST_DESCRIBE_STRUCT(TopFunction, (),
                      (name, file, line, self, total, base_self, base_total, callers, route, called_from))

struct RouteShare {
  std::string route;
  std::int64_t total = 0;
};
BOOST_DESCRIBE_STRUCT(RouteShare, (), (route, total))

struct FlameGraph {
  std::vector<ProfileFunction> functions;
  /// In preorder: the depth from 0, the index in `functions`, the total, and the base's total.
  std::vector<std::vector<std::int64_t>> nodes;
};
BOOST_DESCRIBE_STRUCT(FlameGraph, (), (functions, nodes))

struct ProfileReport {
  std::string kind;
  /// "nanoseconds", "bytes" or "count".
  std::string unit;
  std::int64_t total = 0;
  std::optional<std::int64_t> base_total = {};
  double seconds = 0;
  std::vector<std::string> notes = {};
  /// Whatever route the view has selected.
  std::vector<RouteShare> routes = {};
  std::vector<TopFunction> top = {};
  std::optional<FlameGraph> flame = {};

  // Where it comes from: the number of profiles, what there is to choose from, and the id of one that was just taken.
  std::int64_t profiles = 0;
  std::vector<std::string> instances = {};
  std::vector<std::string> versions = {};
  std::optional<std::string> id = {};
};
BOOST_DESCRIBE_STRUCT(ProfileReport, (),
                      (kind, unit, total, base_total, seconds, notes, routes, top, flame, profiles, instances, versions,
                       id))

/// `base` may be null. Both profiles have the types of the view's kind. The top functions are those with the most
/// `self`, or with its largest change.
ProfileReport report_of(const Profile& profile, const Profile* base, const ProfileView& view);

/// The report as JSON, after `complete` has added to it, or else a pprof file, from which the base is subtracted.
http::Response profile_answer(const Profile& profile, const Profile* base, const ProfileView& view,
                              const std::function<void(ProfileReport&)>& complete);

}  // namespace skerry::profile
