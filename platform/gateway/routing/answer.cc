// SPDX-License-Identifier: Apache-2.0
//
// Routes that the gateway responds to itself: redirects, fixed responses, files and published events.
#include <algorithm>

#include "platform/gateway/routing/publish.h"
#include "platform/gateway/routing/static_files.h"
#include "platform/gateway/routing/target_template.h"
#include "platform/gateway/stage/feature.h"

namespace skerry::platform::gateway {
namespace {

struct RedirectSettings {
  std::string to;
  int status = 302;
  bool keep_query = true;

  static Result<RedirectSettings> parse(std::string_view text) { return RedirectSettings{.to = std::string(text)}; }
  void declare(Fields& fields) {
    fields.required("to", to, "A URL or a path, which may use path parameters, `{rest}`, `{path}` and `{host}`.");
    fields.add("status", status, "301, 302, 303, 307 or 308.");
    fields.add("keep_query", keep_query, "Whether to append the request's query.");
  }
  Result<> validate() const {
    if ((status >= 301 && status <= 303) || status == 307 || status == 308) return {};
    return fail(invalid_field("status", "expected 301, 302, 303, 307 or 308"));
  }
};

struct FixedResponseSettings {
  int status = 200;
  std::map<std::string, std::string> headers;
  std::string body;

  void declare(Fields& fields) {
    fields.add("status", status, "The status, from 200 to 599.");
    fields.add("headers", headers, "The headers. A body is plain text unless they set `content-type`.");
    fields.add("body", body, "The body.");
  }
  Result<> validate() const {
    if (status < 200 || status > 599) return fail(invalid_field("status", "expected 200 to 599"));
    if ((status == 204 || status == 304) && !body.empty())
      return fail(invalid_field("body", "this status has no body"));
    return {};
  }
};

struct AnswerKeys {
  std::optional<RedirectSettings> redirect;
  std::optional<FixedResponseSettings> respond;
  std::optional<PublishSettings> publish;
  std::optional<StaticFileSettings> files;

  void declare(Fields& fields) {
    fields.add("redirect", redirect, "Redirects instead of forwarding. A string is short for `to`.");
    fields.add("respond", respond, "Sends a fixed response instead of forwarding.");
    fields.add("publish", publish, "Publishes CloudEvents instead of forwarding. A string is short for `topic`.");
    fields.add("files", files,
               "Serves the files of a folder. With a `service` or a `url`, that gets all other requests. Names that "
               "begin with a dot are not served, except `.well-known`.");
  }
};

class RedirectStage final : public Stage {
 public:
  RedirectStage(const RedirectSettings& settings, TargetTemplate to) : settings_(settings), to_(std::move(to)) {}

  Task<http::Response> handle(RequestContext* context, Next) const override {
    const std::string location = to_.expand(context->request, settings_.keep_query ? context->request.query() : "");
    if (location.starts_with("//")) co_return Error::invalid_argument("the path would redirect to another host");
    http::Response response(settings_.status);
    co_await response.headers.add("location", location);
    co_return std::move(response);
  }

 private:
  const RedirectSettings& settings_;
  const TargetTemplate to_;
};

class FixedResponseStage final : public Stage {
 public:
  FixedResponseStage(http::ResponseHead head, std::string body) : head_(std::move(head)), body_(std::move(body)) {}

  Task<http::Response> handle(RequestContext*, Next) const override { co_return http::Response(head_, body_); }

 private:
  const http::ResponseHead head_;
  const std::string body_;
};

Result<StagePtr> make_redirect_stage(const RedirectSettings& settings, const Route& route) {
  const std::string& text = settings.to;
  if (text.starts_with("//") ||
      (!text.starts_with('/') && !text.starts_with("http://") && !text.starts_with("https://"))) {
    return fail(invalid_field("redirect.to", "expected an http or https URL, or a path that begins with one /"));
  }
  Result<TargetTemplate> to = TargetTemplate::make(text, route);
  if (!to) return fail(std::move(to).error().annotate("redirect.to"));
  return std::make_shared<RedirectStage>(settings, *std::move(to));
}

Result<StagePtr> make_answer_stage(Setup& setup, const Route& route) {
  const auto& [redirect, respond, publish, files] = route.settings.get<AnswerKeys>();
  const std::array kinds{!route.upstream().empty() || files.has_value(), redirect.has_value(), respond.has_value(),
                         publish.has_value()};
  if (std::ranges::count(kinds, true) != 1)
    return fail(
        Error::invalid_argument("set exactly one of service, url, redirect, respond, files and publish; only files may "
                                "stand beside a service or a url"));
  if (files) return make_static_file_stage(setup, route, *files);
  if (publish && setup.settings<Explaining>().trail)
    return std::make_shared<FixedResponseStage>(http::ResponseHead{.status = 202}, "");
  if (publish) return make_publish_stage(setup, *publish);
  if (redirect) return make_redirect_stage(*redirect, route);
  if (!respond) return nullptr;
  http::ResponseHead head{.status = respond->status};
  if (!respond->body.empty()) head.headers.add_validated("content-type", "text/plain; charset=utf-8");
  for (const auto& [name, value] : respond->headers) {
    if (!head.headers.set(name, value)) return fail(invalid_field("respond.headers." + name, "invalid name or value"));
  }
  return std::make_shared<FixedResponseStage>(std::move(head), respond->body);
}

}  // namespace

Feature answer_feature() { return {.route_settings = section<AnswerKeys>, .route_stage = make_answer_stage}; }

}  // namespace skerry::platform::gateway
