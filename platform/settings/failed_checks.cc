// SPDX-License-Identifier: Apache-2.0
#include "platform/settings/failed_checks.h"

#include <fmt/format.h>

#include <span>
#include <utility>

#include "skerry/base/json.h"

namespace skerry::platform {
namespace {

/// The name of such a detail ends with the failure's key, and its value is the message.
constexpr std::string_view kFurtherFailure = "also:";

}  // namespace

void FailedChecks::check(Result<> outcome) {
  if (!outcome) errors_.push_back(std::move(outcome).error());
}

void FailedChecks::refuse(std::string_view key, std::string_view problem) {
  errors_.push_back(invalid_field(key, problem));
}

Result<> FailedChecks::result() const {
  if (errors_.empty()) return {};
  Error first = errors_.front();
  for (const Error& other : std::span(errors_).subspan(1)) {
    first = std::move(first).with_detail(fmt::format("{}{}", kFurtherFailure, other.detail("field")), other.message());
  }
  return fail(std::move(first));
}

std::vector<Error> FailedChecks::listed_in(const Error& error) {
  std::vector<Error> all{error};
  for (const auto& [name, message] : error.details()) {
    if (!name.starts_with(kFurtherFailure)) continue;
    all.push_back(Error(error.code(), message).with_detail("field", name.substr(kFurtherFailure.size())));
  }
  return all;
}

}  // namespace skerry::platform
