// SPDX-License-Identifier: Apache-2.0
#include "skerry/auth/claims.h"

#include <boost/json/value.hpp>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <map>
#include <utility>
#include <vector>

#include "skerry/auth/internal/claim_positions.h"
#include "skerry/auth/internal/text.h"
#include "skerry/base/json.h"

namespace skerry::auth {
namespace {

/// In the year 2223, which the system clock can still represent.
constexpr double kLatestSeconds = 8e9;

/// Whether a member's name is also a path into a sibling, as "realm.roles" is beside an object "realm".
bool imitates_nested_claim(std::string_view name, const boost::json::object& siblings) {
  for (std::size_t dot = name.find('.'); dot <= kMaxClaimNameBytes; dot = name.find('.', dot + 1)) {
    const boost::json::value* sibling = siblings.if_contains(name.substr(0, dot));
    if (sibling != nullptr && sibling->is_structured()) return true;
  }
  return false;
}

class ClaimFlattener {
 public:
  void add_members(const boost::json::object& object, const std::string& prefix) {
    for (const auto& member : object) {
      const std::string_view name = member.key();
      if (!imitates_nested_claim(name, object)) add(member.value(), prefix + std::string(name));
    }
  }

  Claims finish() && {
    for (auto& [name, positions] : positions_) {
      positions.resize(claims_[name].size());
      internal::write_positions(claims_, name, positions);
    }
    return std::move(claims_);
  }

 private:
  void add(const boost::json::value& value, const std::string& name) {
    if (name.size() > kMaxClaimNameBytes || value.is_null()) return;
    if (const auto* object = value.if_object()) return add_members(*object, name + '.');
    if (value.is_array()) return add_elements(value, name);
    std::vector<std::string>& values = claims_[name];
    if (!position_.empty()) {
      positions_[name].resize(values.size());
      positions_[name].push_back(position_);
    }
    if (const auto* text = value.if_string()) {
      values.emplace_back(text->data(), text->size());
    } else {
      values.push_back(value.is_double() ? fmt::format("{}", value.get_double()) : json_text(value));
    }
  }

  void add_elements(const boost::json::value& array, const std::string& name) {
    std::vector<const boost::json::value*> elements;
    collect_elements(array, elements);
    // The values of a single object cannot be mixed up.
    const bool is_list = std::ranges::count_if(elements, [](const auto* element) { return element->is_object(); }) > 1;
    for (std::size_t i = 0; i < elements.size(); ++i) {
      if (is_list && elements[i]->is_object()) position_[name] = i;
      add(*elements[i], name);
      position_.erase(name);
    }
  }

  /// An array of arrays counts as one.
  static void collect_elements(const boost::json::value& value, std::vector<const boost::json::value*>& elements) {
    if (!value.is_array()) return elements.push_back(&value);
    for (const auto& element : value.get_array()) collect_elements(element, elements);
  }

  Claims claims_;
  internal::ClaimPosition position_;
  std::map<std::string, std::vector<internal::ClaimPosition>> positions_;
};

const std::vector<std::string>& values_of(const Claims& claims, std::string_view name) {
  static const std::vector<std::string> kNoValues;
  const auto found = claims.find(name);
  return found == claims.end() ? kNoValues : found->second;
}

}  // namespace

std::optional<Claims> parse_claims(std::string_view json) {
  const Result<boost::json::value> document = parse_json_value(json);
  if (!document || !document->is_object()) return std::nullopt;
  ClaimFlattener flattener;
  flattener.add_members(document->get_object(), "");
  return std::move(flattener).finish();
}

Result<Identity> make_identity(Claims claims, const ClaimNames& names) {
  const std::string subject_claim = names.subject == "sub" && !claims.contains("sub") ? "client_id" : names.subject;
  const std::string scope_claim = names.scopes == "scope" && !claims.contains("scope") ? "scp" : names.scopes;
  const std::vector<std::string>& subjects = values_of(claims, subject_claim);
  if (subjects.size() != 1 || subjects.front().empty()) {
    return fail(Error::unauthenticated("the token has no subject in the claim \"{}\"", names.subject));
  }
  Identity identity{.subject = subjects.front(), .roles = values_of(claims, names.roles)};
  const std::vector<std::string>& lists = values_of(claims, scope_claim);
  const std::vector<internal::ClaimPosition> of_lists = internal::read_positions(claims, scope_claim);
  std::vector<internal::ClaimPosition> of_scopes;
  for (std::size_t i = 0; i < lists.size(); ++i) {
    for (std::string& scope : internal::split_words(lists[i])) identity.scopes.push_back(std::move(scope));
    if (i < of_lists.size()) of_scopes.resize(identity.scopes.size(), of_lists[i]);
  }
  internal::write_positions(claims, internal::kScopesPositions, of_scopes);
  internal::write_positions(claims, internal::kRolesPositions, internal::read_positions(claims, names.roles));
  identity.claims = std::move(claims);
  return identity;
}

std::optional<std::chrono::sys_seconds> time_claim(const Identity& identity, std::string_view name) {
  const std::string_view text = identity.claim(name);
  if (text.empty()) return std::nullopt;
  double seconds = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(seconds)) return std::nullopt;
  return std::chrono::sys_seconds(
      std::chrono::seconds(static_cast<std::int64_t>(std::clamp(seconds, 0.0, kLatestSeconds))));
}

bool has_claim(const Identity& identity, std::string_view name, std::string_view value) {
  return internal::is_listed(values_of(identity.claims, name), value);
}

}  // namespace skerry::auth
