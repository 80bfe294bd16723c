// SPDX-License-Identifier: Apache-2.0
#include "skerry/schedule/job.h"

#include <algorithm>

#include "skerry/base/internal/text.h"

namespace skerry {

using namespace std::chrono_literals;

std::string schedule::When::every(std::chrono::milliseconds interval) {
  if (interval % 1h == 0ms) return fmt::format("@every {}h", interval / 1h);
  if (interval % 1min == 0ms) return fmt::format("@every {}m", interval / 1min);
  return fmt::format("@every {}s", std::chrono::duration<double>(interval).count());
}

Result<> internal::JobDefinition::validate() const {
  const auto is_name_character = [](char c) {
    return to_lower(c) != to_upper(c) || std::string_view("0123456789-_.").contains(c);
  };
  const auto is_from = [](auto timeout, auto least) { return timeout >= least && timeout <= std::chrono::days(365); };
  const RetryPolicy& retry = options.retry;
  const auto* retryable = retry.retryable.target<bool (*)(const Error&)>();
  const std::pair<bool, const char*> rules[] = {
      {!name.empty() && name.size() <= 100 && name[0] != '.' && name[0] != '-' &&
           std::ranges::all_of(name, is_name_character),
       "name: expected 1 to 100 letters, digits, '_' and, after the first, '-' or '.'"},
      {handler != nullptr, "the handler is empty"},
      {is_from(options.start_timeout, 1s), "start_timeout: expected 1 second to 365 days"},
      {is_from(options.attempt_timeout, 1ms), "attempt_timeout: expected 1 millisecond to 365 days"},
      {is_from(options.lease_timeout, 1s), "lease_timeout: expected 1 second to 365 days"},
      {is_from(options.drain_timeout, 0s), "drain_timeout: expected 0 to 365 days"},
      {retry.attempts >= 1, "retry.attempts: expected at least 1"},
      {retry.backoff.first <= retry.backoff.max, "retry.backoff: `first` exceeds `max`; set both"},
      {!retry.per_try && !retry.total && retry.budget == nullptr && retryable != nullptr && *retryable == &is_retryable,
       "retry: set only attempts and backoff; attempt_timeout limits an attempt"},
      {options.max_recoveries >= 0, "max_recoveries: expected at least 0"},
      {options.max_open_runs >= 1 && options.max_open_runs <= 1000, "max_open_runs: expected 1 to 1000"},
      {options.max_history >= 1, "max_history: expected at least 1"}};
  for (const auto& [holds, message] : rules) {
    if (!holds) return fail(Error(Code::kInvalidArgument, message));
  }
  return {};
}

}  // namespace skerry
