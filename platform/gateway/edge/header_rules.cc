// SPDX-License-Identifier: Apache-2.0
//
// Removes, sets and adds headers. Request rules run after authentication, so they cannot supply a caller's credentials.
// Response rules run outside it, so they also apply to the gateway's refusals.
#include <algorithm>

#include "platform/gateway/chain/feature.h"
#include "platform/gateway/edge/header_template.h"
#include "platform/gateway/routing/header_spelling.h"

namespace skerry::platform::gateway {
namespace {

/// The headers that the gateway or its connections set, as patterns.
constexpr std::string_view kManagedHeaders[] = {
    "x-skerry-auth-*", "x-forwarded-*",     "forwarded",  "x-real-ip",  "x-request-id", "x-trace-id", "host",
    "content-length",  "transfer-encoding", "connection", "keep-alive", "upgrade",      "te",         "expect"};

/// A final "*" matches any rest.
bool header_name_matches(std::string_view pattern, std::string_view name) {
  if (pattern.ends_with('*')) {
    pattern.remove_suffix(1);
    name = name.substr(0, pattern.size());
  }
  return reads_as_header(name, pattern);
}

bool is_managed_header(std::string_view name) {
  return std::ranges::any_of(kManagedHeaders,
                             [&](std::string_view pattern) { return header_name_matches(pattern, name); });
}

void remove_matching_headers(http::Headers& headers, std::string_view pattern) {
  for (std::size_t i = 0; i < headers.size();) {
    const std::string_view name = headers[i].name;
    if (header_name_matches(pattern, name) && !is_managed_header(name)) {
      headers.remove(std::string(name));
    } else {
      ++i;
    }
  }
}

struct HeaderRules {
  std::vector<std::string> remove;
  std::map<std::string, HeaderTemplate> set;
  std::map<std::string, HeaderTemplate> add;

  void declare(Fields& fields) {
    fields.add("remove", remove, "Headers to remove. A name that ends in `*` is a prefix.");
    fields.add("set", set, "Headers to replace. Values may use variables such as `{subject}`.");
    fields.add("add", add, "Headers to append, keeping existing values.");
  }

  Result<> validate() const {
    std::vector<std::string> names = remove;
    for (const auto* rules : {&set, &add}) {
      for (const auto& [name, value] : *rules) {
        if (name.contains('*')) return fail(Error::invalid_argument("\"{}\": only remove accepts a wildcard", name));
        names.push_back(name);
      }
    }
    for (const std::string& name : names) {
      if (!http::is_valid_field_name(name)) return fail(Error::invalid_argument("\"{}\" is not a header name", name));
      if (is_managed_header(name))
        return fail(Error::invalid_argument("the gateway manages {}; use another header name", name));
    }
    return {};
  }

  /// Skips a value that is empty, or invalid because of what a variable contains.
  void apply(const RequestContext& context, http::Headers& headers) const {
    for (const std::string& pattern : remove) remove_matching_headers(headers, pattern);
    for (const auto& [name, value] : set) remove_matching_headers(headers, name);
    for (const auto* rules : {&set, &add}) {
      for (const auto& [name, value] : *rules) {
        if (const std::string text = value.expand(context); !text.empty()) (void)headers.add(name, text);
      }
    }
  }
};

struct HeaderRuleKeys {
  std::optional<HeaderRules> request;
  std::optional<HeaderRules> response;

  void declare(Fields& fields) {
    fields.add("request_headers", request, "Changes the headers that the upstream receives.");
    fields.add("response_headers", response, "Changes the headers that the client receives.");
  }
};

class RequestHeaderStage final : public Stage {
 public:
  explicit RequestHeaderStage(const HeaderRules& rules) : rules_(rules) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    rules_.apply(*context, context->request.headers);
    return next(context);
  }

 private:
  const HeaderRules& rules_;
};

class ResponseHeaderStage final : public Stage {
 public:
  explicit ResponseHeaderStage(const HeaderRules& rules) : rules_(rules) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    http::Response response = co_await next.respond(context);
    rules_.apply(*context, response.headers);
    co_return std::move(response);
  }

 private:
  const HeaderRules& rules_;
};

Result<StagePtr> make_request_header_stage(Setup&, const Route& route) {
  const std::optional<HeaderRules>& rules = route.settings.get<HeaderRuleKeys>().request;
  if (!rules) return nullptr;
  return std::make_shared<RequestHeaderStage>(*rules);
}

Result<StagePtr> make_response_header_stage(Setup&, const Route& route) {
  const std::optional<HeaderRules>& rules = route.settings.get<HeaderRuleKeys>().response;
  if (!rules) return nullptr;
  return std::make_shared<ResponseHeaderStage>(*rules);
}

}  // namespace

Feature request_headers_feature() { return {.route_stage = make_request_header_stage}; }

Feature response_headers_feature() {
  return {.route_settings = section<HeaderRuleKeys>, .route_stage = make_response_header_stage};
}

}  // namespace skerry::platform::gateway
