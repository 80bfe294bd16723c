// SPDX-License-Identifier: Apache-2.0
//
// Removes, sets and adds headers. Request rules run after authentication, so they cannot supply a caller's credentials.
// Response rules run outside it, so they also apply to the gateway's refusals.
#include <algorithm>

#include "platform/gateway/header_rules/header_template.h"
#include "platform/gateway/headers/forwarding_headers.h"
#include "platform/gateway/headers/header_spelling.h"
#include "platform/gateway/stage/feature.h"
#include "platform/settings/failed_checks.h"
#include "skerry/http/internal/trailer_filter.h"

namespace skerry::platform::gateway {
namespace {

/// No rule can touch these.
bool is_managed_header(std::string_view name) {
  return is_framing_header(name) || header_name_matches("x-skerry-auth-*", name) ||
         reads_as_header(name, "x-request-id") || reads_as_header(name, "x-trace-id");
}

/// A prefix such as "x-*" spares what the gateway itself tells the upstream. "x-forwarded-*" does not.
bool is_spared(std::string_view pattern, std::string_view name) {
  constexpr std::string_view kOwnHeaders[] = {
      "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip", "traceparent", "tracestate", "via"};
  return pattern.ends_with('*') && !is_forwarding_header(pattern) && std::ranges::count(kOwnHeaders, name) > 0;
}

/// Limits a pass of the rules to some header names.
using HeaderScope = bool (*)(std::string_view name);

bool every_header(std::string_view /*name*/) { return true; }

/// Forwarding still needs these to find the client.
bool all_but_forwarding_headers(std::string_view name) { return !is_forwarding_header(name); }

void remove_matching_headers(http::Headers& headers, std::string_view pattern, HeaderScope in_scope) {
  for (std::size_t i = 0; i < headers.size();) {
    const std::string_view name = headers[i].name;
    if (header_name_matches(pattern, name) && in_scope(name) && !is_managed_header(name) && !is_spared(pattern, name)) {
      headers.remove(std::string(name));
    } else {
      ++i;
    }
  }
}

/// Empty if a rule may name this header.
std::string header_rule_problem(const std::string& name, bool removes) {
  if (!removes && name.contains('*')) return fmt::format("\"{}\": only remove accepts a wildcard", name);
  if (!http::is_valid_field_name(name)) return fmt::format("\"{}\" is not a header name", name);
  if (name.substr(0, name.size() - 1).contains('*')) return fmt::format("\"{}\": a wildcard must come last", name);
  if (is_managed_header(name)) return fmt::format("the gateway manages {}; use another header name", name);
  return {};
}

struct HeaderRules {
  std::vector<std::string> remove;
  std::map<std::string, HeaderTemplate> set;
  std::map<std::string, HeaderTemplate> add;

  void declare(Fields& fields) {
    fields.add("remove", remove,
               "Headers to remove. A name that ends in `*` is a prefix. One as broad as `x-*` spares the gateway's "
               "forwarding headers.");
    fields.add("set", set,
               "Headers to replace. Values may use variables such as `{subject}`. The others are `{client_address}`, "
               "`{request_id}`, `{host}`, `{scheme}`, `{route}`, `{claim:NAME}` and `{param:NAME}`. The incoming "
               "header is removed even if the value comes out empty.");
    fields.add("add", add, "Headers to append, keeping existing values.");
  }

  Result<> validate() const {
    FailedChecks failed;
    const auto check = [&](const std::string& key, const std::string& name, bool removes) {
      if (const std::string problem = header_rule_problem(name, removes); !problem.empty()) failed.refuse(key, problem);
    };
    for (std::size_t i = 0; i < remove.size(); ++i) check(fmt::format("remove[{}]", i), remove[i], true);
    for (const auto& [name, value] : set) check("set." + name, name, false);
    for (const auto& [name, value] : add) {
      check("add." + name, name, false);
      if (is_forwarding_header(name))
        failed.refuse("add." + name, fmt::format("the gateway manages {}; a rule can only set or remove it", name));
    }
    return failed.result();
  }

  /// Skips a value that is empty, or invalid because of what a variable contains.
  void apply(const RequestContext& context, http::Headers& headers, HeaderScope in_scope) const {
    for (const std::string& pattern : remove) remove_matching_headers(headers, pattern, in_scope);
    for (const auto& [name, value] : set) remove_matching_headers(headers, name, in_scope);
    for (const auto* rules : {&set, &add}) {
      for (const auto& [name, value] : *rules) {
        if (!in_scope(name)) continue;
        if (const std::string text = value.expand(context); !text.empty()) (void)headers.add(name, text);
      }
    }
  }
};

struct HeaderRuleKeys {
  std::optional<HeaderRules> request;
  std::optional<HeaderRules> response;

  void declare(Fields& fields) {
    fields.add("request_headers", request,
               "Changes the headers that the upstream receives. The rules run after `auth`, in the order remove, set, "
               "add. They cannot touch `Host`, `x-skerry-auth-*`, the ids or framing headers.");
    fields.add("response_headers", response, "Changes the headers that the client receives.");
  }
};

/// Whether the rules decide the header of a trailer's name.
struct IsRuledTrailer {
  std::shared_ptr<const HeaderRules> rules;

  bool operator()(std::string_view name) const {
    const auto matches = [&](const std::string& pattern) { return header_name_matches(pattern, name); };
    const auto names_it = [&](const auto& rule) { return matches(rule.first); };
    return std::ranges::any_of(rules->remove, matches) || std::ranges::any_of(rules->set, names_it) ||
           std::ranges::any_of(rules->add, names_it);
  }
};

class RequestHeaderStage final : public Stage {
 public:
  explicit RequestHeaderStage(const HeaderRules& rules)
      : early_(rules), late_(rules), is_ruled_trailer_{std::make_shared<const HeaderRules>(rules)} {
    // Adding is not repeatable, so each header is added in one pass only.
    std::erase_if(early_.add, [](const auto& rule) { return is_replaced_when_forwarded(rule.first); });
  }

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    early_.apply(*context, context->request.headers, all_but_forwarding_headers);
    http::internal::remove_trailers_if(context->request.body, is_ruled_trailer_);
    context->header_edits.emplace_back([this](const RequestContext& sent, http::Headers& headers) {
      late_.apply(sent, headers, is_replaced_when_forwarded);
    });
    return next(context);
  }

 private:
  /// For the stages that follow.
  HeaderRules early_;
  /// For the headers that forwarding would otherwise have the last word on.
  const HeaderRules& late_;
  const IsRuledTrailer is_ruled_trailer_;
};

class ResponseHeaderStage final : public Stage {
 public:
  explicit ResponseHeaderStage(const HeaderRules& rules) : rules_(rules) {}

  Task<http::Response> handle(RequestContext* context, Next next) const override {
    http::Response response = co_await next.respond(context);
    rules_.apply(*context, response.headers, every_header);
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
