// SPDX-License-Identifier: Apache-2.0
#include "platform/collector/profiles/profile_api.h"

#include <algorithm>
#include <optional>

#include "platform/collector/logs/log_parameters.h"
#include "platform/collector/profiles/profile_query.h"
#include "skerry/async/blocking.h"
#include "skerry/base/clock.h"
#include "skerry/base/defer.h"
#include "skerry/profile/internal/profile_report.h"

namespace skerry::platform::collector {
namespace {

constexpr std::chrono::nanoseconds kDefaultProfileRange = std::chrono::hours(1);
constexpr std::int64_t kNanosecondsPerMillisecond = 1'000'000;

struct ProfiledServices {
  std::vector<std::string> services;
  bool continuous = false;
};
BOOST_DESCRIBE_STRUCT(ProfiledServices, (), (services, continuous))

struct ProfileQuestion {
  profile::ProfileView view;
  ProfileSelection selection;
  std::optional<ProfileSelection> base = {};
};

// The base is the selection itself, except for what its parameters say.
std::optional<ProfileSelection> read_base(LogParameters& parameters, ProfileSelection base) {
  const std::string version = parameters.text("base_version");
  const std::string named = parameters.text("base");
  const bool has_range = !parameters.text("base_from").empty() || !parameters.text("base_to").empty();
  if (!named.empty() && (named != "previous" || has_range)) {
    parameters.refuse("base", "previous, and no 'base_from' or 'base_to'");
  }
  if (version.empty() && named.empty() && !has_range) return std::nullopt;
  if (!version.empty()) {
    if (base.version.empty()) parameters.refuse("version", "the version to compare with 'base_version'");
    base.version = version;
    base.instance.clear();
  }
  const std::int64_t length = base.to - base.from;
  if (!named.empty()) base.to = base.from;
  base.to = parameters.time("base_to", base.to * kNanosecondsPerMillisecond) / kNanosecondsPerMillisecond;
  const std::int64_t from = std::max<std::int64_t>(base.to - length, 0);
  base.from = parameters.time("base_from", from * kNanosecondsPerMillisecond) / kNanosecondsPerMillisecond;
  if (base.to < base.from) parameters.refuse("base_to", "a time after 'base_from'");
  return base;
}

Result<ProfileQuestion> read_question(std::string_view text) {
  Result<http::Query> query = http::Query::parse(text);
  if (!query) return fail(std::move(query));
  Result<profile::ProfileView> view = profile::ProfileView::read(
      *query,
      {"service", "instance", "version", "since", "from", "to", "base", "base_version", "base_from", "base_to"});
  if (!view) return fail(std::move(view));
  LogParameters parameters(text);
  const std::int64_t to = parameters.time("to", std::chrono::nanoseconds(system_now().time_since_epoch()).count());
  const std::int64_t since = parameters.duration("since", kDefaultProfileRange.count());
  const std::int64_t from = parameters.time("from", std::max<std::int64_t>(to - since, 0));
  if (!parameters.text("from").empty() && !parameters.text("since").empty()) {
    parameters.refuse("since", "no value together with 'from'");
  }
  if (to < from) parameters.refuse("to", "a time after 'from'");
  if (parameters.text("service").empty()) parameters.refuse("service", "a service's name");
  ProfileQuestion question{*std::move(view),
                           {parameters.text("service"), parameters.text("instance"), parameters.text("version"),
                            from / kNanosecondsPerMillisecond, to / kNanosecondsPerMillisecond}};
  question.base = read_base(parameters, question.selection);
  if (Result<> valid = parameters.check(); !valid) return fail(std::move(valid));
  return question;
}

Result<http::Response> answer_question(const ProfileStore& store, const ProfileQuestion& question, bool is_continuous) {
  const profile::ProfileKind& kind = question.view.kind;
  Result<MergedProfiles> merged = merge_profiles(store, kind, question.selection);
  if (!merged) return fail(std::move(merged));
  std::vector<std::string>& notes = merged->profile.comments;
  if (merged->count == 0) {
    notes.emplace_back(is_continuous
                           ? "No stored profile matches. Choose another time, or take a profile now."
                           : "No stored profile matches. Set telemetry.profiles.enabled, or take a profile now.");
  }
  std::optional<profile::Profile> base;
  if (question.base && merged->count > 0) {
    Result<MergedProfiles> earlier = merge_profiles(store, kind, *question.base);
    if (!earlier) return fail(std::move(earlier));
    if (earlier->count == 0) {
      notes.emplace_back("There is no stored profile to compare with. Choose another time or version.");
    } else {
      base = scaled_like(*earlier, *merged, kind);
      for (const std::string& note : base->comments) notes.push_back("Base: " + note);
    }
  }
  if (question.view.format == profile::ProfileView::Format::kPprof &&
      (merged->count == 0 || (question.base && !base))) {
    return fail(Error::not_found("{}", notes.back()));
  }
  return profile::profile_answer(merged->profile, base ? &*base : nullptr, question.view,
                                 [&](profile::ProfileReport& report) {
                                   report.profiles = static_cast<std::int64_t>(merged->count);
                                   report.instances.assign(merged->instances.begin(), merged->instances.end());
                                   report.versions = merged->versions;
                                 });
}

}  // namespace

void ProfileApi::add_routes(http::Routes& routes) {
  routes.get("/api/profiles/services", [this](http::Request) { return list_services(); });
  routes.get("/api/profiles", [this](http::Request request) { return query(std::move(request)); });
}

Task<http::Response> ProfileApi::list_services() {
  const ProfiledServices listed{co_await blocking([this] { return store_.services(); }), is_continuous_};
  co_return http::json(to_json(listed));
}

Task<http::Response> ProfileApi::query(http::Request request) {
  const ProfileQuestion question = co_await read_question(request.query());
  co_await turns_.acquire();
  const Defer release([this] { turns_.release(); });
  co_return co_await blocking([&] { return answer_question(store_, question, is_continuous_); });
}

}  // namespace skerry::platform::collector
