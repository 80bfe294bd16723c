// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/static_files.h"

#include <algorithm>
#include <filesystem>

#include "platform/gateway/routing/path_pattern.h"
#include "platform/gateway/stage/dry_run.h"
#include "platform/settings/failed_checks.h"
#include "platform/settings/fields.h"
#include "skerry/http/conditional.h"
#include "skerry/http/files.h"
#include "skerry/http/internal/content_coding.h"
#include "skerry/http/media_type.h"
#include "skerry/http/uri.h"
#include "skerry/telemetry/log.h"

namespace skerry::platform::gateway {
namespace {

using http::internal::ContentCoding;

constexpr std::size_t kMaxExtensions = 8;
constexpr int kRedirectToFolder = 308;
/// Smallest first.
constexpr std::pair<ContentCoding, std::string_view> kCompressedCopies[] = {
    {ContentCoding::kBrotli, ".br"}, {ContentCoding::kZstd, ".zst"}, {ContentCoding::kGzip, ".gz"}};

struct FoundFile {
  /// Relative to the root.
  std::string name;
  Result<http::Response> response;

  bool is_missing() const { return !response && response.error().code() == Code::kNotFound; }
  bool is_folder() const { return response && response->status == kRedirectToFolder; }
};

Task<FoundFile> look_up(const http::Handler* handler, http::RequestHead head, std::string name) {
  http::Request request(std::move(head));
  request.parameters.emplace_back("path", name);
  Result<http::Response> response = co_await (*handler)(std::move(request)).result();
  co_return FoundFile{std::move(name), std::move(response)};
}

std::optional<std::chrono::sys_seconds> modified_at(const http::Response& response) {
  return http::parse_http_date(response.headers.get("last-modified").value_or(""));
}

class StaticFileStage final : public Stage {
 public:
  StaticFileStage(const StaticFileSettings& settings, const PathPattern& pattern, bool has_upstream)
      : settings_(settings),
        skipped_segments_(pattern.is_prefix ? pattern.segments.size() : 0),
        has_upstream_(has_upstream),
        links_(settings.follow_links ? http::SymbolicLinks::kAnywhere : http::SymbolicLinks::kInside),
        files_(http::serve_files(settings.root.value, {.index = settings.index, .links = links_})),
        pages_(http::serve_files(settings.root.value,
                                 {.index = settings.index, .fallback = settings.fallback, .links = links_})) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const http::Request& request = context->request;
    const bool reads = request.method == "GET" || request.method == "HEAD";
    if (has_upstream_ && (!reads || request.headers.contains("upgrade"))) return next(context);
    return reads ? serve(context, next) : respond_with(http::method_not_allowed(request, {"GET", "HEAD"}));
  }

 private:
  Task<http::Response> serve(RequestContext* context, Next next) const {
    const http::RequestHead& request = context->request;
    std::string_view rest = request.path();
    for (std::size_t i = 0; i < skipped_segments_; ++i) take_segment(rest);
    const std::string way = http::percent_decode(rest.substr(rest.empty() ? 0 : 1)).value_or("");
    FoundFile file = co_await find(&request, way);
    if (has_upstream_ && file.is_missing()) co_return co_await next(context);
    // A script that an older page asks for must fail, instead of arriving as HTML.
    const bool may_be_page = !rest.substr(rest.rfind('/') + 1).contains('.') ||
                             request.headers.get("accept").value_or("").contains("text/html");
    if (file.is_missing() && may_be_page && !settings_.fallback.empty()) {
      file = co_await look_up(&pages_, request, way);
      file.name = settings_.fallback;
    }
    http::Response response = co_await std::move(file.response);
    if (settings_.precompressed) co_await use_compressed_copy(&request, file.name, &response);
    if (response.status != 304 && response.status >= 300) co_return std::move(response);
    // A page names the current scripts, so browsers must ask for it again.
    const bool is_page = http::content_type_for(file.name).starts_with("text/html");
    const std::string_view control = is_page ? "no-cache" : std::string_view(settings_.cache_control);
    if (!control.empty()) (void)response.headers.set("cache-control", control);
    co_return std::move(response);
  }

  Task<FoundFile> find(const http::RequestHead* request, std::string way) const {
    FoundFile file = co_await look_up(&files_, *request, way);
    if (request->path().ends_with('/')) {
      file.name += settings_.index;
      co_return std::move(file);
    }
    // Site generators write about.html beside a folder about/ with its parts.
    for (const std::string& extension : settings_.extensions) {
      if (way.empty() || !(file.is_missing() || file.is_folder())) break;
      FoundFile other = co_await look_up(&files_, *request, fmt::format("{}.{}", way, extension));
      if (!other.is_missing() && !other.is_folder()) co_return std::move(other);
    }
    if (!has_upstream_ || !file.is_folder()) co_return std::move(file);
    // A folder without an index must not redirect a path of the upstream.
    FoundFile index = co_await look_up(&files_, {.method = "HEAD", .target = "/"}, way);
    co_return std::move(index.is_missing() ? index : file);
  }

  /// Leaves the response as it is unless a copy is there, is accepted, and is no older than the file.
  Task<> use_compressed_copy(const http::RequestHead* request, std::string name, http::Response* response) const {
    const std::string_view type = http::content_type_for(name);
    if (!http::is_compressible(type.substr(0, type.find(';')))) co_return;
    response->headers.add_validated("vary", "accept-encoding");
    // The conditions may name either the file or its copy.
    const int status = response->status;
    if (status != 200 && status != 304 && status != 412) co_return;
    std::optional<std::chrono::sys_seconds> modified = modified_at(*response);
    if (status == 412) {
      const FoundFile plain = co_await look_up(&files_, {.method = "HEAD", .target = "/file"}, name);
      if (!plain.response) co_return;
      modified = modified_at(*plain.response);
    }
    http::RequestHead head{.method = request->method, .target = "/copy", .headers = request->headers};
    head.headers.remove("range");
    for (const auto& [coding, suffix] : kCompressedCopies) {
      if (!http::internal::accepts_coding(request->headers, coding)) continue;
      FoundFile found = co_await look_up(&files_, head, name + std::string(suffix));
      Result<http::Response>& copy = found.response;
      const bool answers = copy && (copy->status == 304 || (copy->status == 200 && status != 304));
      if (!answers || modified_at(*copy) < modified) continue;
      copy->headers.add_validated("vary", "accept-encoding");
      copy->headers.remove("accept-ranges");
      if (copy->status == 200) {
        copy->headers.add_validated("content-encoding", http::internal::coding_name(coding));
        (void)copy->headers.set("content-type", type);
      }
      *response = *std::move(copy);
      co_return;
    }
  }

  const StaticFileSettings& settings_;
  const std::size_t skipped_segments_;
  const bool has_upstream_;
  const http::SymbolicLinks links_;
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
  fields.add("extensions", extensions, "Endings to try for a missing file: with `[html]`, `/about` is `about.html`.");
  fields.add(
      "precompressed", precompressed,
      "Serves `NAME.br`, `.zst` or `.gz` to clients that accept it. A copy that is older than its file is ignored.");
  fields.add("follow_links", follow_links, "Also follows symbolic links that leave `root`.");
}

Result<> StaticFileSettings::validate() const {
  FailedChecks failed;
  if (root.value.empty()) failed.refuse("root", "name a folder");
  if (!is_inside_root(index)) failed.refuse("index", "expected a file name, such as index.html");
  if (!is_inside_root(fallback)) failed.refuse("fallback", "expected a path relative to root, such as index.html");
  if (!http::is_valid_field_value(cache_control)) failed.refuse("cache_control", "not a valid header value");
  const auto is_ending = [](const std::string& text) {
    return !text.empty() && !text.starts_with('.') && !text.contains('/');
  };
  if (extensions.size() > kMaxExtensions || !std::ranges::all_of(extensions, is_ending))
    failed.refuse("extensions",
                  fmt::format("expected up to {} endings without the dot, such as [html]", kMaxExtensions));
  return failed.result();
}

Result<StagePtr> make_static_file_stage(Setup& setup, const Route& route, const StaticFileSettings& settings) {
  const bool has_upstream = !route.upstream().empty();
  if (has_upstream && !settings.fallback.empty())
    return fail(
        invalid_field("files.fallback", "the upstream gets the requests without a file; remove one of the two"));
  // No refusal: a build of the site may be replacing the folder, and the other routes must not wait for it.
  std::error_code ignored;
  if (!setup.settings<DryRun>().is_on && !std::filesystem::is_directory(settings.root.value, ignored)) {
    log::warning("files.root is not a folder, so the route serves no files until it is one",
                 {{"route", route.id}, {"root", settings.root.value}});
  }
  return std::make_shared<StaticFileStage>(settings, *PathPattern::of(route), has_upstream);
}

}  // namespace skerry::platform::gateway
