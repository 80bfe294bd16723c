// SPDX-License-Identifier: Apache-2.0
//
// Changes a request's path before it is forwarded. The client chooses parts of the new path, so it is checked like the
// original one.
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/routing/event_path.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/routing/path_pattern.h"
#include "platform/gateway/routing/prefix_mapping.h"
#include "platform/gateway/routing/target_template.h"
#include "platform/gateway/stage/feature.h"
#include "platform/settings/failed_checks.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

Result<> check_rewrite_target(std::string_view key, const std::string& text) {
  if (text.empty()) return {};
  if (text.contains('#')) return fail(invalid_field(key, "remove the fragment; a request cannot have one"));
  const Result<std::string> canonical = canonical_path(text.substr(0, text.find('?')));
  if (!canonical) return fail(invalid_field(key, canonical.error().message()));
  return {};
}

struct RewriteSettings {
  std::string prefix;
  std::string path;
  bool mount = false;
  bool map_location = true;

  void declare(Fields& fields) {
    fields.add("prefix", prefix,
               "Replaces the matched prefix; `/` strips it. `Location` headers are mapped back. One that already "
               "begins with a stripped prefix is left alone.");
    fields.add("path", path,
               "Replaces the whole path. May have a query, and use path parameters, `{rest}`, `{path}` and `{host}`. "
               "The request's query is appended, and gets 400 if it repeats one of these parameters.");
    fields.add("mount", mount, "With `prefix`: also sends `X-Forwarded-Prefix`, and maps the paths of cookies back.");
    fields.add("map_location", map_location,
               "With `prefix`: `false` if the upstream's redirects have the client's paths.");
  }
  Result<> validate() const {
    FailedChecks failed;
    if (prefix.empty() == path.empty()) failed.check(fail(Error::invalid_argument("set either prefix or path")));
    if (mount && prefix.empty()) failed.refuse("mount", "needs prefix");
    if (!map_location && prefix.empty()) failed.refuse("map_location", "needs prefix");
    if (prefix.find_first_of("{?") != std::string::npos) {
      failed.refuse("prefix", "use path for variables or a query");
    } else {
      failed.check(check_rewrite_target("prefix", prefix));
    }
    failed.check(check_rewrite_target("path", path));
    return failed.result();
  }
};

struct RewriteKeys {
  std::optional<RewriteSettings> rewrite;

  void declare(Fields& fields) {
    fields.add(
        "rewrite", rewrite,
        "Changes the path that the upstream sees. The request is not routed again, but admin paths stay closed.");
  }
};

Result<> replace_target(RequestContext& context, std::string target, bool names_events) {
  const std::string_view path = std::string_view(target).substr(0, target.find('?'));
  Result<std::vector<std::string>> readings = other_readings(path);
  if (!readings) return fail(std::move(readings));
  const auto is_hidden = [&](std::string_view key) {
    return context.route->hides(key) || (!names_events && is_event_path(key));
  };
  if (is_hidden(routing_key(path)) || std::ranges::any_of(*readings, is_hidden)) {
    return fail(http::http_error(404, "no route for {} {}", context.request.method, context.request.path()));
  }
  std::string before = std::exchange(context.request.target, std::move(target));
  if (context.original_target.empty()) context.original_target = std::move(before);
  return {};
}

class PathRewriteStage final : public Stage {
 public:
  PathRewriteStage(TargetTemplate to, std::string_view text)
      : to_(std::move(to)),
        fixed_names_(lenient_query_names(text.contains('?') ? text.substr(text.find('?') + 1) : "")),
        names_events_(is_event_path(text)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    Result<> replaced = check_query(context->request.query());
    if (replaced)
      replaced = replace_target(*context, to_.expand(context->request, context->request.query()), names_events_);
    return replaced ? next(context) : respond_with(std::move(replaced).error());
  }

 private:
  /// Many servers read the last of several values, which would replace the one that the route has authorised.
  Result<> check_query(std::string_view query) const {
    if (fixed_names_.empty()) return {};
    for (const std::string& name : lenient_query_names(query)) {
      for (const std::string& fixed : fixed_names_) {
        if (reads_as_header(name, fixed))
          return fail(
              Error::invalid_argument("the route sets the query parameter {}; remove it from the request", fixed));
      }
    }
    return {};
  }

  const TargetTemplate to_;
  const std::vector<std::string> fixed_names_;
  const bool names_events_;
};

class PrefixRewriteStage final : public Stage {
 public:
  PrefixRewriteStage(std::size_t segments, const RewriteSettings& settings)
      : segments_(segments),
        prefix_(trim_end(settings.prefix, "/")),
        mounts_(settings.mount),
        maps_location_(settings.map_location) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const http::Request& request = context->request;
    std::string_view rest = request.path();
    for (std::size_t i = 0; i < segments_; ++i) take_segment(rest);
    if (rest.empty() && is_mounted_page(request)) {
      http::Response moved(307);
      const std::string_view path = request.path();
      co_await moved.headers.add("location", fmt::format("{}/{}", path, request.target.substr(path.size())));
      co_return std::move(moved);
    }
    PrefixMapping mapping{.inner = prefix_, .matched = request.target.substr(0, request.path().size() - rest.size())};
    co_await replace_target(*context, mapping.to_upstream(request.target), is_event_path(prefix_));
    if (mounts_) announce_prefix(*context, mapping);
    http::Response response = co_await next(context);
    mapping.knows_prefix = prefix_.empty();
    if (maps_location_) mapping.restore_location(response.headers);
    if (mounts_) mapping.restore_cookie_paths(response.headers);
    co_return std::move(response);
  }

 private:
  /// A browser resolves the relative links of a page at /app against /, so it must open /app/.
  bool is_mounted_page(const http::Request& request) const {
    return mounts_ && prefix_.empty() && (request.method == "GET" || request.method == "HEAD") &&
           request.headers.get("accept").value_or("").contains("text/html") && !request.path().starts_with("//");
  }

  /// Only a trusted proxy's X-Forwarded-Prefix has come this far.
  static void announce_prefix(RequestContext& context, PrefixMapping& mapping) {
    const std::string_view outer = context.request.headers.get("x-forwarded-prefix").value_or("");
    mapping.announced = fmt::format("{}{}", trim_end(outer, "/"), mapping.matched);
    if (mapping.announced.empty()) return;
    // Before the route's header rules, which may remove it.
    context.header_edits.emplace_back([prefix = mapping.announced](const RequestContext&, http::Headers& headers) {
      (void)headers.set("x-forwarded-prefix", prefix);
    });
  }

  const std::size_t segments_;
  /// Without a trailing slash.
  const std::string prefix_;
  const bool mounts_;
  const bool maps_location_;
};

Result<StagePtr> make_rewrite_stage(Setup&, const Route& route) {
  const std::optional<RewriteSettings>& rewrite = route.settings.get<RewriteKeys>().rewrite;
  if (!rewrite) return nullptr;
  const std::string& target = rewrite->path.empty() ? rewrite->prefix : rewrite->path;
  if (route.hides(routing_key(target.substr(0, target.find('?'))))) {
    return fail(
        invalid_field("rewrite", "this is an admin path; to open it to the gateway's clients, add admin_paths: true"));
  }
  if (rewrite->path.empty())
    return std::make_shared<PrefixRewriteStage>(PathPattern::of(route)->segments.size(), *rewrite);
  Result<TargetTemplate> to = TargetTemplate::make(rewrite->path, route);
  if (!to) return fail(std::move(to).error().annotate("rewrite.path"));
  return std::make_shared<PathRewriteStage>(*std::move(to), rewrite->path);
}

}  // namespace

Feature rewrite_feature() { return {.route_settings = section<RewriteKeys>, .route_stage = make_rewrite_stage}; }

}  // namespace skerry::platform::gateway
