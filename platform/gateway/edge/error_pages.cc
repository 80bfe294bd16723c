// SPDX-License-Identifier: Apache-2.0
//
// Shows browsers the operator's pages in place of error responses. Other clients keep the JSON that they can parse.
#include "platform/gateway/stage/feature.h"
#include "skerry/base/internal/number.h"

namespace skerry::platform::gateway {
namespace {

/// By "404" or "4xx".
using ErrorPages = std::map<std::string, std::string>;

void declare_error_pages(Fields& fields, ErrorPages& pages, std::string_view text) {
  fields.add("error_pages", pages, text);
  for (const auto& [status, page] : pages) {
    const int number = parse_number<int>(status).value_or(0);
    if (status != "4xx" && status != "5xx" && (number < 400 || number > 599 || status.size() != 3))
      fields.refuse("error_pages", fmt::format("\"{}\" is not a status from 400 to 599, 4xx or 5xx", status));
    if (page.ends_with(".html") || page.starts_with("file:"))
      fields.refuse("error_pages", "expected the page itself; to read it from a file, write \"${file:PATH}\"");
  }
}

struct GatewayPageKeys {
  ErrorPages pages;

  void declare(Fields& fields) {
    declare_error_pages(fields, pages,
                        "HTML for browsers in place of the gateway's errors, by status, `4xx` or `5xx`. A page may use "
                        "`{{status}}` and `{{request_id}}`. Clients that do not ask for HTML get the usual error.");
  }
};

struct RoutePageKeys {
  ErrorPages pages;
  bool replaces_upstream = false;

  void declare(Fields& fields) {
    declare_error_pages(fields, pages,
                        "Like `gateway.error_pages`, which supplies the statuses that are missing here.");
    fields.add("replace_upstream_errors", replaces_upstream, "Also shows the error pages for the upstream's errors.");
  }
};

void fill_placeholder(std::string& page, std::string_view name, std::string_view value) {
  for (std::size_t at = page.find(name); at != std::string::npos; at = page.find(name, at + value.size()))
    page.replace(at, name.size(), value);
}

class ErrorPageStage final : public Stage {
 public:
  /// `tables` are in order of precedence.
  ErrorPageStage(std::vector<const ErrorPages*> tables, bool replaces_upstream)
      : tables_(std::move(tables)), replaces_upstream_(replaces_upstream) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    const bool wants_page = context->request.headers.get("accept").value_or("").contains("text/html");
    return wants_page ? show_page(context, next) : next(context);
  }

 private:
  const std::string* page_for(int status) const {
    for (const ErrorPages* table : tables_) {
      for (const std::string& key : {std::to_string(status), fmt::format("{}xx", status / 100)}) {
        if (const auto found = table->find(key); found != table->end()) return &found->second;
      }
    }
    return nullptr;
  }

  Task<http::Response> show_page(RequestContext* context, Next next) const {
    http::Response response = co_await next.respond(context);
    // The route's stage may have replaced it already.
    const bool is_own = context->error_status == response.status &&
                        !response.headers.get("content-type").value_or("").starts_with("text/html");
    const std::string* page = is_own || replaces_upstream_ ? page_for(response.status) : nullptr;
    if (page == nullptr) co_return std::move(response);
    std::string text = *page;
    fill_placeholder(text, "{{status}}", std::to_string(response.status));
    // The ID has no character that HTML would interpret.
    fill_placeholder(text, "{{request_id}}", context->request_id);
    http::ResponseHead head = std::move(response);
    for (const std::string_view name : {"content-encoding", "content-length", "etag", "last-modified", "trailer"})
      head.headers.remove(name);
    (void)head.headers.set("content-type", "text/html; charset=utf-8");
    head.headers.add_validated("vary", "accept");
    co_return http::Response(std::move(head), std::move(text));
  }

  const std::vector<const ErrorPages*> tables_;
  const bool replaces_upstream_;
};

Result<StagePtr> make_common_page_stage(Setup& setup) {
  const ErrorPages& pages = setup.settings<GatewayPageKeys>().pages;
  if (pages.empty()) return nullptr;
  return std::make_shared<ErrorPageStage>(std::vector{&pages}, false);
}

Result<StagePtr> make_route_page_stage(Setup& setup, const Route& route) {
  const auto& [own, replaces_upstream] = route.settings.get<RoutePageKeys>();
  if (own.empty() && !replaces_upstream) return nullptr;
  return std::make_shared<ErrorPageStage>(std::vector{&own, &setup.settings<GatewayPageKeys>().pages},
                                          replaces_upstream);
}

}  // namespace

Feature error_pages_feature() {
  return {.gateway_settings = section<GatewayPageKeys>,
          .route_settings = section<RoutePageKeys>,
          .gateway_stage = make_common_page_stage,
          .route_stage = make_route_page_stage};
}

}  // namespace skerry::platform::gateway
