// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/static_files.h"

#include <filesystem>

#include "platform/gateway/routing/path_pattern.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"
#include "skerry/base/internal/text.h"
#include "skerry/http/files.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

class StaticFileStage final : public Stage {
 public:
  StaticFileStage(const StaticFileSettings& settings, const PathPattern& pattern)
      : settings_(settings),
        skipped_segments_(pattern.is_prefix ? pattern.segments.size() : 0),
        files_(http::serve_files(settings.root.value, {.index = settings.index})),
        pages_(http::serve_files(settings.root.value, {.index = settings.index, .fallback = settings.fallback})) {}

  Task<http::Response> handle(RequestContext* context, Next) const override {
    const http::Request& request = context->request;
    if (request.method != "GET" && request.method != "HEAD")
      co_return http::method_not_allowed(request, {"GET", "HEAD"});
    std::string_view rest = request.path();
    for (std::size_t i = 0; i < skipped_segments_; ++i) take_segment(rest);
    const std::string_view name = rest.substr(rest.rfind('/') + 1);
    // A script that an older page asks for must fail, instead of arriving as HTML.
    const bool may_be_page = !name.contains('.') || request.headers.get("accept").value_or("").contains("text/html");
    http::Request copy(static_cast<const http::RequestHead&>(request));
    copy.parameters.emplace_back("path", http::percent_decode(rest.substr(rest.empty() ? 0 : 1)).value_or(""));
    http::Response response = co_await (may_be_page ? pages_ : files_)(std::move(copy));
    // A page names the current scripts, so browsers must ask for it again. A 304 has no type, so its name decides.
    const std::optional<std::string_view> type = response.headers.get("content-type");
    const bool is_page = type ? type->starts_with("text/html") : may_be_page || lower_case(name).contains(".htm");
    const std::string_view control = is_page ? "no-cache" : std::string_view(settings_.cache_control);
    if ((response.status < 300 || response.status == 304) && !control.empty())
      (void)response.headers.set("cache-control", control);
    co_return std::move(response);
  }

 private:
  const StaticFileSettings& settings_;
  const std::size_t skipped_segments_;
  const http::Handler files_;
  const http::Handler pages_;
};

bool is_inside_root(std::string_view path) { return !path.starts_with('/') && !path.contains(".."); }

}  // namespace

void StaticFileSettings::declare(Fields& fields) {
  fields.required("root", root, "The folder. The path below the route's prefix names a file in it.");
  fields.add("index", index, "The file that stands for its folder.");
  fields.add("fallback", fallback, "The file in `root` for pages that do not exist, such as `index.html`.");
  fields.add("cache_control", cache_control, "The `Cache-Control` of files. HTML always has `no-cache`.");
}

Result<> StaticFileSettings::validate() const {
  FailedChecks failed;
  if (root.value.empty()) failed.refuse("root", "name a folder");
  if (!is_inside_root(index)) failed.refuse("index", "expected a file name, such as index.html");
  if (!is_inside_root(fallback)) failed.refuse("fallback", "expected a path relative to root, such as index.html");
  if (!http::is_valid_field_value(cache_control)) failed.refuse("cache_control", "not a valid header value");
  return failed.result();
}

Result<StagePtr> make_static_file_stage(Setup& setup, const Route& route, const StaticFileSettings& settings) {
  // No refusal: a build of the site may be replacing the folder, and the other routes must not wait for it.
  std::error_code ignored;
  if (!setup.settings<DryRun>().is_on && !std::filesystem::is_directory(settings.root.value, ignored)) {
    log::warning("files.root is not a folder, so the route answers 404 until it is one",
                 {{"route", route.id}, {"root", settings.root.value}});
  }
  return std::make_shared<StaticFileStage>(settings, *PathPattern::of(route));
}

}  // namespace skerry::platform::gateway
