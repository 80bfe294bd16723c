// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/page/page.h"

#include <fmt/core.h>

#include <string_view>

#include "platform/dashboard/api/response.h"
#include "skerry/async/blocking.h"
#include "skerry/http/conditional.h"
#include "skerry/http/uri.h"

namespace skerry::platform::dashboard {
namespace {

constexpr std::string_view kIndexPath = "/index.html";

bool wants_html(const http::Request& request) {
  return request.headers.get("accept").value_or("").find("text/html") != std::string_view::npos;
}

http::Response answer_with(const PageFile& file, const http::Request& request) {
  const http::Validators current{.entity_tag = file.entity_tag};
  std::optional<http::Response> settled = http::check_conditions(request, current);
  http::Response response = settled ? *std::move(settled) : http::Response(200, file.bytes);
  if (response.status == 200) set_header(response, "content-type", file.content_type);
  current.add_to(response.headers);
  set_header(response, "cache-control", file.hashed ? "public, max-age=31536000, immutable" : "no-cache");
  protect(response);
  return response;
}

std::string escaped(std::string_view text) {
  std::string html;
  for (const char c : text) {
    if (c == '<') {
      html += "&lt;";
    } else if (c == '&') {
      html += "&amp;";
    } else {
      html += c;
    }
  }
  return html;
}

http::Response how_to_build(std::string_view problem) {
  std::string html = fmt::format(R"(<!doctype html>
<html lang="en">
<meta charset="utf-8">
<title>Skerry</title>
<h1>The dashboard page is not built</h1>
<p>{}.</p>
<p>Building it requires Node 26 or later. In the source directory, run <code>./dev build</code> or the
commands below, then reload this page.</p>
<pre>cd web
npm ci
npm run build</pre>
<p>The JSON API works without the UI:
<a href="/api/registry/services">/api/registry/services</a>, <a href="/api/services">/api/services</a>,
/api/traces?service=NAME and /api/traces/TRACE_ID.</p>
</html>
)",
                                 escaped(problem));
  http::Response response(200, http::Body(std::move(html)));
  set_header(response, "content-type", "text/html; charset=utf-8");
  set_header(response, "cache-control", "no-store");
  protect(response);
  return response;
}

}  // namespace

Task<http::Response> Page::serve(http::Request request) {
  const std::optional<std::string> decoded = http::percent_decode(request.path());
  const std::string path = decoded.value_or("/");
  const bool is_index = path == "/" || path == kIndexPath;
  // Serve assets from the loaded snapshot, so that a page load checks the disk once instead of once per file.
  std::shared_ptr<const Snapshot> snapshot = is_index ? nullptr : loaded();
  if (snapshot == nullptr) snapshot = co_await newest();
  auto found = snapshot->files.find(is_index ? kIndexPath : path);
  if (found != snapshot->files.end()) co_return answer_with(found->second, request);
  if (!is_index && !wants_html(request)) co_return http::not_found(request);
  snapshot = co_await newest();
  found = snapshot->files.find(kIndexPath);
  if (found == snapshot->files.end()) co_return how_to_build(snapshot->problem);
  co_return answer_with(found->second, request);
}

std::shared_ptr<const Page::Snapshot> Page::loaded() {
  const std::lock_guard lock(mutex_);
  return snapshot_;
}

Task<std::shared_ptr<const Page::Snapshot>> Page::newest() {
  std::string stamp = co_await blocking([directory = directory_] { return page_stamp(directory); });
  std::shared_ptr<const Snapshot> current = loaded();
  if (current != nullptr && current->stamp == stamp && !stamp.empty()) co_return current;
  auto next = std::make_shared<Snapshot>();
  Result<PageFiles> files = co_await blocking([directory = directory_] { return load_page(directory); }).result();
  if (files) {
    next->stamp = std::move(stamp);
    next->files = *std::move(files);
  } else {
    next->problem = files.error().message();
  }
  const std::lock_guard lock(mutex_);
  snapshot_ = next;
  co_return next;
}

}  // namespace skerry::platform::dashboard
