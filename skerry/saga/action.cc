// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/action.h"

#include <boost/json/value.hpp>

#include <algorithm>

namespace skerry::saga {

bool is_refusal(const Error& error) {
  if (error.is_server_fault()) return false;
  switch (error.code()) {
    case Code::kInvalidArgument:
    case Code::kNotFound:
    case Code::kAlreadyExists:
    case Code::kPermissionDenied:
    case Code::kFailedPrecondition:
    case Code::kOutOfRange:
      return true;
    default:
      return false;
  }
}

Error internal::unreadable_data(Error error) {
  return std::move(error).annotate("the saga's data").with_detail("saga_data", "unreadable");
}

bool internal::is_unreadable_data(const Error& error) { return !error.detail("saga_data").empty(); }

std::string internal::with_unknown_members(std::string changed, std::string_view stored,
                                           std::span<const std::string_view> known) {
  const Result<boost::json::value> document = parse_json_value(stored);
  if (!document || !document->is_object() || !changed.ends_with('}')) return changed;
  for (const auto& member : document->get_object()) {
    const std::string key(member.key().data(), member.key().size());
    if (std::ranges::contains(known, std::string_view(key))) continue;
    changed.pop_back();
    changed += fmt::format("{}{}:{}}}", changed == "{" ? "" : ",", to_json(key), json_text(member.value()));
  }
  return changed;
}

}  // namespace skerry::saga
