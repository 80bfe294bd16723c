// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/path_pattern.h"

#include <set>
#include <utility>

#include "platform/gateway/routing/path.h"

namespace skerry::platform::gateway {
namespace {

/// Refuses the pattern syntax of other proxies and frameworks, which would only ever match literally.
Result<> check_literal(std::string_view prefix) {
  struct Syntax {
    std::string_view name;
    std::size_t at;
  };
  const std::size_t last = prefix.size() - 1;
  const std::size_t none = std::string_view::npos;
  const Syntax found[] = {
      {"a regular expression", std::min({prefix.find_first_of("^|\\"), prefix.find("/("), prefix.find(".+"),
                                         prefix.find(".*"), prefix.ends_with('$') ? last : none})},
      {"a wildcard", prefix.find('*')},
      {"a path variable or pattern", std::min(prefix.find_first_of("{}<>[]"), prefix.find("/:"))},
      {"a query or fragment", prefix.find_first_of("?#")},
      {"a space or separator", std::min({prefix.find_first_of(" \"`"), prefix.find(",/"),
                                         prefix.ends_with(';') || prefix.ends_with(',') ? last : none})}};
  const Syntax first = std::ranges::min(found, {}, &Syntax::at);
  if (first.at == none) return {};
  return fail(Error::invalid_argument(
      "the prefix has {}, but is compared literally and already covers every path below it; write \"{}\", "
      "use path or path_regex for a pattern, or percent-encode a character that is meant literally",
      first.name, prefix.substr(0, std::max<std::size_t>(first.at, 1))));
}

/// Removes ":cancel" from "{id}:cancel" or "*:cancel", and returns it.
std::string_view take_verb(std::string_view& segment) {
  const std::size_t colon = segment.find(':');
  const std::string_view before = segment.substr(0, colon);
  if (colon == std::string_view::npos || !(before == "*" || (before.starts_with('{') && before.ends_with('}'))))
    return {};
  return std::exchange(segment, before).substr(colon);
}

Result<> add_verb_segment(PathPattern& pattern, std::string_view name, std::string_view verb) {
  if (pattern.is_prefix || verb.size() == 1 || !check_literal("/x" + std::string(verb)))
    return fail(Error::invalid_argument("expected {{name}}:verb or *:verb with a literal verb, such as {{id}}:cancel"));
  Result<std::shared_ptr<const PathRegex>> regex = PathRegex::for_suffix(name, routing_key(verb));
  if (!regex) return fail(std::move(regex));
  pattern.regex = *std::move(regex);
  pattern.segments.push_back({"", true});
  return {};
}

Result<> add_pattern_segment(PathPattern& pattern, std::string_view text, std::set<std::string_view>& names) {
  constexpr std::string_view kNameCharacters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
  constexpr std::string_view kEllipsis = "...";
  if (pattern.is_prefix) return fail(Error::invalid_argument("** and {{name...}} must end the path"));
  if (pattern.regex) return fail(Error::invalid_argument("{{name}}:verb must end the path"));
  const std::string_view verb = take_verb(text);
  std::string_view name;
  if (text.starts_with('{') && text.ends_with('}')) {
    name = text.substr(1, text.size() - 2);
    pattern.is_prefix = name.ends_with(kEllipsis);
    if (pattern.is_prefix) name.remove_suffix(kEllipsis.size());
    if (name.empty() || name.find_first_not_of(kNameCharacters) != std::string_view::npos ||
        !names.insert(name).second) {
      return fail(Error::invalid_argument("{} needs a unique name of letters, digits and underscores", text));
    }
  } else if (text == "*" || text == "**") {
    pattern.is_prefix = text == "**";
  } else if (check_literal("/" + std::string(text))) {
    pattern.segments.push_back({routing_key(text)});
    return {};
  } else {
    return fail(Error::invalid_argument(
        "the segment \"{}\" must be literal text, {{name}}, {{name...}}, {{name}}:verb, * or **", text));
  }
  if (!verb.empty()) return add_verb_segment(pattern, name, verb);
  if (pattern.is_prefix) {
    pattern.rest_name = name;
  } else {
    pattern.segments.push_back({std::string(name), true});
  }
  return {};
}

}  // namespace

Result<PathPattern> PathPattern::of(const Route& route) {
  const auto refuse = [](std::string_view why) { return fail(Error::invalid_argument("{}", why)); };
  if (!route.path.empty() && !route.path_prefix.empty()) return refuse("set either path or path_prefix, not both");
  if (Result<> literal = check_literal(route.path_prefix); !literal) return fail(std::move(literal));
  Result<std::string> canonical = canonical_path(route.pattern());
  if (!canonical) return fail(std::move(canonical));
  if (route.hides(*canonical))
    return refuse("this is an admin path; to open it to the gateway's clients, add admin_paths: true");
  PathPattern pattern{.is_prefix = route.path.empty()};
  if (route.match_slash) pattern.final_slash = canonical->ends_with('/');
  std::set<std::string_view> names;
  for (std::string_view rest = *canonical; rest.size() > 1;) {
    const std::string_view text = take_segment(rest);
    if (route.path.empty()) {
      pattern.segments.push_back({routing_key(text)});
    } else if (Result<> added = add_pattern_segment(pattern, text, names); !added) {
      return fail(std::move(added));
    }
  }
  if (pattern.segments.size() > kMaxPatternSegments) {
    return fail(Error::invalid_argument("the path has more than {} segments", kMaxPatternSegments));
  }
  if (route.path_regex.empty()) return pattern;
  if (!route.path.empty()) return refuse("path_regex narrows a path_prefix; use that in place of path");
  Result<std::shared_ptr<const PathRegex>> regex = PathRegex::make(route.path_regex);
  if (!regex) return fail(std::move(regex).error().annotate("path_regex"));
  pattern.regex = *std::move(regex);
  return pattern;
}

}  // namespace skerry::platform::gateway
