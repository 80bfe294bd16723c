// SPDX-License-Identifier: Apache-2.0
#include "skerry/resilience/retry_after.h"

#include <algorithm>
#include <charconv>
#include <string>
#include <utility>

namespace skerry {

using Seconds = std::chrono::duration<double>;

Error retry_after(std::chrono::nanoseconds delay, Error error) {
  return std::move(error).with_detail(std::string(kRetryAfterDetail), fmt::format("{}", Seconds(delay).count()));
}

std::optional<std::chrono::nanoseconds> retry_after(const Error& error) {
  const std::string_view text = error.detail(kRetryAfterDetail);
  double seconds = 0;
  const auto [end, failure] = std::from_chars(text.data(), text.data() + text.size(), seconds);
  // The comparison is false for NaN, which from_chars also parses.
  const bool readable = failure == std::errc() && end == text.data() + text.size() && seconds >= 0;
  if (!readable) return std::nullopt;
  return std::chrono::round<std::chrono::nanoseconds>(std::min(Seconds(seconds), Seconds(kMaxRetryAfter)));
}

}  // namespace skerry
