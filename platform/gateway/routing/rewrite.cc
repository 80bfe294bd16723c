// SPDX-License-Identifier: Apache-2.0
//
// Changes a request's path before it is forwarded. The client chooses parts of the new path, so it is checked like the
// original one.
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/routing/event_path.h"
#include "platform/gateway/routing/path.h"
#include "platform/gateway/routing/path_pattern.h"
#include "platform/gateway/routing/target_template.h"
#include "platform/gateway/stage/feature.h"
#include "platform/settings/failed_checks.h"
#include "skerry/http/http_error.h"

namespace skerry::platform::gateway {
namespace {

Result<> check_rewrite_target(std::string_view key, const std::string& text) {
  if (text.empty()) return {};
  if (text.contains('#')) return fail(invalid_field(key, "remove the fragment; a request cannot have one"));
  const Result<std::string> canonical = canonical_path(text.substr(0, text.find('?')));
  if (!canonical) return fail(invalid_field(key, canonical.error().message()));
  if (!is_internal_path(*canonical)) return {};
  return fail(invalid_field(key, "this is an admin path, which the gateway never forwards"));
}

struct RewriteSettings {
  std::string prefix;
  std::string path;

  void declare(Fields& fields) {
    fields.add("prefix", prefix, "Replaces the matched prefix; `/` strips it. `Location` headers are mapped back.");
    fields.add("path", path,
               "Replaces the whole path. May have a query, and use path parameters, `{rest}`, `{path}` and `{host}`.");
  }
  Result<> validate() const {
    FailedChecks failed;
    if (prefix.empty() == path.empty()) failed.check(fail(Error::invalid_argument("set either prefix or path")));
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

  void declare(Fields& fields) { fields.add("rewrite", rewrite, "Changes the path that the upstream sees."); }
};

Result<> replace_target(RequestContext& context, std::string target, bool names_events) {
  const std::string_view path = std::string_view(target).substr(0, target.find('?'));
  Result<std::vector<std::string>> readings = other_readings(path);
  if (!readings) return fail(std::move(readings));
  const auto is_hidden = [names_events](std::string_view key) {
    return is_internal_path(key) || (!names_events && is_event_path(key));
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
  PrefixRewriteStage(std::size_t segments, std::string_view prefix)
      : segments_(segments), prefix_(prefix.substr(0, prefix.find_last_not_of('/') + 1)) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const http::Request& request = context->request;
    std::string_view rest = request.path();
    for (std::size_t i = 0; i < segments_; ++i) take_segment(rest);
    const std::string matched = request.target.substr(0, request.path().size() - rest.size());
    co_await replace_target(*context, joined(prefix_, std::string_view(request.target).substr(matched.size())),
                            is_event_path(prefix_));
    http::Response response = co_await next(context);
    restore_location(response.headers, matched);
    co_return std::move(response);
  }

 private:
  static std::string joined(std::string_view prefix, std::string_view rest) {
    return fmt::format("{}{}", prefix.empty() && !rest.starts_with('/') ? "/" : prefix, rest);
  }

  void restore_location(http::Headers& headers, std::string_view matched) const {
    const std::string_view location = headers.get("location").value_or("");
    if (!location.starts_with('/') || !location.starts_with(prefix_)) return;
    const std::string_view rest = location.substr(prefix_.size());
    // Browsers read a second slash or a backslash, even after a tab, as the start of another host.
    if (rest.empty() || (rest.find_first_of("/?#") == 0 && rest.find_first_of("/\\\t", 1) != 1)) {
      (void)headers.set("location", joined(matched, rest));
    }
  }

  const std::size_t segments_;
  /// Without a trailing slash.
  const std::string prefix_;
};

Result<StagePtr> make_rewrite_stage(Setup&, const Route& route) {
  const std::optional<RewriteSettings>& rewrite = route.settings.get<RewriteKeys>().rewrite;
  if (!rewrite) return nullptr;
  if (rewrite->path.empty())
    return std::make_shared<PrefixRewriteStage>(PathPattern::of(route)->segments.size(), rewrite->prefix);
  Result<TargetTemplate> to = TargetTemplate::make(rewrite->path, route);
  if (!to) return fail(std::move(to).error().annotate("rewrite.path"));
  return std::make_shared<PathRewriteStage>(*std::move(to), rewrite->path);
}

}  // namespace

Feature rewrite_feature() { return {.route_settings = section<RewriteKeys>, .route_stage = make_rewrite_stage}; }

}  // namespace skerry::platform::gateway
