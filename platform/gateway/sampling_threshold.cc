// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/sampling_threshold.h"

#include <ranges>

#include "skerry/http/internal/characters.h"

namespace skerry::platform::gateway {
namespace {

/// Leaves out the items for which `edit` returns nothing.
std::string edit_state_items(std::string_view list, char separator, std::string (*edit)(std::string_view)) {
  std::string kept;
  for (const auto item : std::views::split(list, separator)) {
    const std::string edited = edit(http::internal::trim(std::string_view(item.begin(), item.end())));
    if (!edited.empty() && !kept.empty()) kept += separator;
    kept += edited;
  }
  return kept;
}

}  // namespace

std::string without_sampling_threshold(std::string_view trace_state) {
  return edit_state_items(trace_state, ',', [](std::string_view member) {
    constexpr std::string_view kKey = "ot=";
    if (!member.starts_with(kKey)) return std::string(member);
    const std::string rest = edit_state_items(member.substr(kKey.size()), ';', [](std::string_view field) {
      return field.starts_with("th:") ? std::string() : std::string(field);
    });
    return rest.empty() ? std::string() : std::string(kKey) + rest;
  });
}

}  // namespace skerry::platform::gateway
