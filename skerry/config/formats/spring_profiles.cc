// SPDX-License-Identifier: Apache-2.0
#include "skerry/config/formats/spring_profiles.h"

#include <algorithm>

#include "skerry/base/internal/text.h"
#include "skerry/config/formats/spring_name.h"
#include "skerry/config/formats/spring_placeholders.h"

namespace skerry::config::internal {
namespace {

constexpr int kMaxExpressionDepth = 32;

class ProfileExpression {
 public:
  ProfileExpression(std::string_view text, const Reader& reader) : rest_(text), active_(reader.active_profiles()) {}

  std::optional<bool> evaluate() {
    const bool value = chain(0);
    return is_valid_ && trim(rest_).empty() ? std::optional(value) : std::nullopt;
  }

 private:
  bool take(char sign) {
    rest_ = trim(rest_);
    if (!rest_.starts_with(sign)) return false;
    rest_.remove_prefix(1);
    return true;
  }

  bool chain(int depth) {
    bool value = operand(depth);
    const bool is_conjunction = trim(rest_).starts_with('&');
    while (take(is_conjunction ? '&' : '|')) {
      const bool next = operand(depth);
      value = is_conjunction ? value && next : value || next;
    }
    return value;
  }

  bool operand(int depth) {
    if (depth < kMaxExpressionDepth && take('!')) return !operand(depth + 1);
    if (depth < kMaxExpressionDepth && take('(')) {
      const bool value = chain(depth + 1);
      is_valid_ = take(')') && is_valid_;
      return value;
    }
    const std::string_view name = rest_.substr(0, rest_.find_first_of("!&|()$"));
    rest_.remove_prefix(name.size());
    is_valid_ = is_valid_ && !trim(name).empty();
    return std::ranges::count(active_, trim(name)) > 0;
  }

  std::string_view rest_;
  const std::vector<std::string> active_;
  bool is_valid_ = true;
};

bool is_under(std::string_view key, const std::string& uniform) {
  return uniform_name(key.substr(0, key.find('['))) == uniform;
}

// The elements of a list that is written with commas or with indexes.
std::vector<std::string_view> listed_under(const boost::json::object& section, std::string_view name) {
  const std::string wanted = uniform_name(name);
  std::vector<std::string_view> found;
  for (const auto& property : section) {
    if (!is_under(property.key(), wanted)) continue;
    for (std::string_view rest = property.value().get_string(); !rest.empty();)
      found.push_back(trim(take_until(rest, ',')));
  }
  return found;
}

// A placeholder without a value stays as it is.
boost::json::object resolved_under(const boost::json::object& section, std::string_view name, const Reader& reader) {
  const std::string wanted = uniform_name(name);
  boost::json::object found;
  for (const auto& property : section) {
    if (is_under(property.key(), wanted)) found[property.key()] = property.value();
  }
  if (found.empty()) return found;
  Placeholders placeholders(reader);
  placeholders.add(section, false);
  for (auto& property : found) {
    if (const Result<std::string> text = placeholders.resolve(property.value().get_string())) property.value() = *text;
  }
  return found;
}

}  // namespace

Result<bool> is_section_active(const boost::json::object& section, const Reader& reader) {
  std::vector<std::string_view> expressions = listed_under(section, "spring.config.activate.on-profile");
  // The key before Spring Boot 2.4.
  if (expressions.empty()) expressions = listed_under(section, "spring.profiles");
  bool is_active = expressions.empty();
  for (const std::string_view expression : expressions) {
    const std::optional<bool> matches = ProfileExpression(expression, reader).evaluate();
    if (!matches) {
      return fail(
          Error::invalid_argument("on-profile: cannot read `{}`; write it like `prod & (eu | !us)`", expression));
    }
    is_active = is_active || *matches;
  }
  for (const std::string_view platform : listed_under(section, "spring.config.activate.on-cloud-platform")) {
    const bool is_in_pod =
        reader.environment("KUBERNETES_SERVICE_HOST") && reader.environment("KUBERNETES_SERVICE_PORT");
    is_active = is_active && equals_ignoring_case(platform, is_in_pod ? "kubernetes" : "none");
  }
  return is_active;
}

Result<> check_activations(const boost::json::object& section, const Reader& reader) {
  const std::vector<std::string> active = reader.active_profiles();
  std::vector<std::string> keys(1, "spring.profiles.include");
  if (reader.profiles.empty()) keys.insert(keys.end(), {"spring.profiles.active", "spring.profiles.default"});
  for (const std::string& profile : active) keys.push_back("spring.profiles.group." + profile);
  for (const std::string& key : keys) {
    const boost::json::object resolved = resolved_under(section, key, reader);
    for (const std::string_view profile : listed_under(resolved, key)) {
      if (std::ranges::count(active, profile) > 0) continue;
      return fail(Error::invalid_argument("{}: a document cannot activate the profile {}; add it to SKERRY_PROFILES",
                                          key, profile));
    }
  }
  return {};
}

}  // namespace skerry::config::internal
