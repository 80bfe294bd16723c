// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/target_template.h"

#include <map>

#include "platform/gateway/routing/path.h"
#include "platform/gateway/routing/path_pattern.h"
#include "skerry/http/uri.h"

namespace skerry::platform::gateway {
namespace {

/// Encodes what routing_key() has decoded. The escapes that a key keeps stay as they are.
std::string path_of_key(std::string_view key) {
  constexpr std::string_view kKeptInPath = "/%!$&'()*+,;=:@";
  std::string path;
  for (const char& byte : key)
    path += kKeptInPath.contains(byte) ? std::string(1, byte) : http::percent_encode({&byte, 1});
  return path;
}

}  // namespace

Result<TargetTemplate> TargetTemplate::make(std::string_view text, const Route& route) {
  if (std::ranges::any_of(text, [](unsigned char c) { return c <= ' ' || c > '~'; })) {
    return fail(Error::invalid_argument("percent-encode spaces and characters outside ASCII"));
  }
  Result<PathPattern> pattern = PathPattern::of(route);
  if (!pattern) return fail(std::move(pattern));
  const std::size_t path_begin = text.starts_with('/') ? 0 : text.find('/', text.find("//") + 2);
  TargetTemplate made;
  std::size_t done = 0;
  for (std::size_t open = text.find('{'); open != std::string_view::npos; open = text.find('{', done)) {
    const std::size_t close = text.find('}', open);
    if (close == std::string_view::npos || close == open + 1)
      return fail(Error::invalid_argument("expected a name and }} after {{"));
    const std::string name(text.substr(open + 1, close - open - 1));
    const auto segment = std::ranges::find(pattern->segments, PathPattern::Segment{name, true});
    Variable variable{.text_before = std::string(text.substr(done, open - done)),
                      .skipped = static_cast<std::size_t>(segment - pattern->segments.begin()),
                      .is_encoded = open > text.find_first_of("?#")};
    if (pattern->regex && pattern->regex->has_group(name)) {
      made.regex_ = pattern->regex;
      variable.source = Source::kGroup;
      variable.group = name;
      variable.is_encoded = variable.is_encoded || open < path_begin;
    } else if (segment != pattern->segments.end() || name == pattern->rest_name ||
               (name == "rest" && pattern->is_prefix)) {
      variable.source = segment != pattern->segments.end() ? Source::kSegment : Source::kRest;
      variable.is_encoded = variable.is_encoded || open < path_begin;
    } else if (name == "path" || name == "host") {
      variable.source = name == "path" ? Source::kPath : Source::kHost;
    } else {
      return fail(Error::invalid_argument(
          "{{{}}} is unknown; use a parameter of the route's path, {{rest}}, {{path}} or {{host}}", name));
    }
    made.variables_.push_back(std::move(variable));
    done = close + 1;
  }
  made.text_after_ = text.substr(done);
  return made;
}

std::string TargetTemplate::expand(const http::RequestHead& request, std::string_view query) const {
  std::string target;
  const std::string key = regex_ ? routing_key(request.path()) : "";
  std::map<std::string, std::string> groups;
  if (regex_) {
    for (const auto& [name, part] : regex_->groups(key)) groups.emplace(name, path_of_key(part));
  }
  for (const Variable& variable : variables_) {
    std::string_view value = variable.source == Source::kHost ? host_name(request.authority) : request.path();
    if (variable.source == Source::kSegment || variable.source == Source::kRest) {
      for (std::size_t i = 0; i < variable.skipped; ++i) take_segment(value);
      value = variable.source == Source::kSegment ? take_segment(value) : value.substr(value.empty() ? 0 : 1);
    }
    if (variable.source == Source::kGroup) value = groups[variable.group];
    target.append(variable.text_before);
    target.append(variable.is_encoded ? http::percent_encode(http::percent_decode(value).value_or("")) : value);
  }
  target.append(text_after_);
  const std::size_t end = std::min(target.find('#'), target.size());
  if (!query.empty()) target.insert(end, query).insert(end, target.find('?') < end ? "&" : "?");
  return target;
}

}  // namespace skerry::platform::gateway
