// SPDX-License-Identifier: Apache-2.0
#include "skerry/http/internal/security_scheme.h"

#include <boost/json/value.hpp>
#include <fmt/core.h>

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry::http::internal {
namespace {

/// Returns the scheme's key.
std::string define_scheme(boost::json::object& components, const SecurityScheme& scheme) {
  boost::json::value& all = components["securitySchemes"];
  if (!all.is_object()) all.emplace_object();
  std::string word = lower_case(scheme.word);
  if (scheme.name == "authorization" && (word == "bearer" || word == "basic")) {
    all.as_object()[word] = boost::json::object{{"type", "http"}, {"scheme", word}};
    return word;
  }
  // Generators know no other scheme of the type "http".
  const std::string_view in = scheme.is_cookie ? "cookie" : "header";
  boost::json::object definition{{"type", "apiKey"}, {"in", in}, {"name", scheme.name}};
  // Some tools compare the name in its usual spelling.
  if (!scheme.is_cookie && scheme.name == "authorization") definition["name"] = "Authorization";
  if (!word.empty()) definition["description"] = fmt::format("\"{}\", a space, and the token", scheme.word);
  std::string key = fmt::format("{}.{}{}{}", in, scheme.name, word.empty() ? "" : ".", word);
  std::ranges::replace_if(key, [](char c) { return std::string_view("!#$%&'*+^`|~").contains(c); }, '_');
  all.as_object()[key] = std::move(definition);
  return key;
}

}  // namespace

void add_security(boost::json::object& operation, boost::json::object& components,
                  const std::vector<SecurityScheme>& schemes, bool is_required) {
  if (schemes.empty()) {
    if (is_required) operation[kCallerRequiredKey] = true;
    return;
  }
  boost::json::value& security = operation["security"];
  if (!security.is_array() || security.as_array().empty()) security.emplace_array().push_back(boost::json::object());
  boost::json::array alternatives;
  const auto allow = [&](const boost::json::value& alternative) {
    if (std::ranges::count(alternatives, alternative) == 0) alternatives.push_back(alternative);
  };
  for (const boost::json::value& earlier : security.as_array()) {
    if (!earlier.is_object()) continue;
    for (const SecurityScheme& scheme : schemes) {
      boost::json::value both = earlier;
      both.as_object().emplace(define_scheme(components, scheme), boost::json::array());
      allow(both);
    }
    if (!is_required) allow(earlier);
  }
  security = std::move(alternatives);
}

}  // namespace skerry::http::internal
