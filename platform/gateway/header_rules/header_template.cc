// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/header_rules/header_template.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "platform/gateway/stage/request_context.h"
#include "skerry/auth/identity.h"

namespace skerry::platform::gateway {
namespace {

constexpr std::string_view kHeaderVariables[] = {"client_address", "request_id", "host", "scheme", "route", "subject"};

std::string header_variable(const RequestContext& context, std::string_view name, const std::string& argument) {
  if (name == "client_address") return context.client_address;
  if (name == "request_id") return context.request_id;
  if (name == "host") return context.request.authority;
  if (name == "scheme") return std::string(context.client_scheme());
  if (name == "route") return context.route->name;
  if (name == "param") return context.request.param(argument);
  if (!context.identity) return {};
  if (name == "subject") return context.identity->subject;
  const auto claim = context.identity->claims.find(argument);
  return claim == context.identity->claims.end() ? std::string() : fmt::format("{}", fmt::join(claim->second, ","));
}

}  // namespace

Result<HeaderTemplate> HeaderTemplate::parse(std::string_view text) {
  if (!http::is_valid_field_value(text))
    return fail(Error::invalid_argument("a header cannot contain control characters"));
  HeaderTemplate result;
  while (!text.empty()) {
    const std::size_t end = text.starts_with('{') ? text.find('}') : std::string_view::npos;
    if (end == std::string_view::npos || text[1] < 'a' || text[1] > 'z') {
      result.text_after_.push_back(text.front());
      text.remove_prefix(1);
      continue;
    }
    const std::string_view variable = text.substr(1, end - 1);
    const std::string_view name = variable.substr(0, variable.find(':'));
    const std::string_view argument = variable.substr(std::min(name.size() + 1, variable.size()));
    const bool is_known =
        argument.empty() ? std::ranges::count(kHeaderVariables, variable) > 0 : name == "claim" || name == "param";
    if (!is_known) {
      return fail(Error::invalid_argument("unknown variable; expected {}, claim:NAME or param:NAME",
                                          fmt::format("{}", fmt::join(kHeaderVariables, ", "))));
    }
    result.variables_.push_back({std::exchange(result.text_after_, {}), std::string(name), std::string(argument)});
    text.remove_prefix(end + 1);
  }
  return result;
}

std::string HeaderTemplate::expand(const RequestContext& context) const {
  std::string value;
  for (const Variable& variable : variables_) {
    value.append(variable.text_before).append(header_variable(context, variable.name, variable.argument));
  }
  value.append(text_after_);
  return value;
}

}  // namespace skerry::platform::gateway
