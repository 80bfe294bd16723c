// SPDX-License-Identifier: Apache-2.0
//
// Selects dead letters by their type, key, cause and time, for `skerry ctl dlq` and the dashboard.
#pragma once

#include <boost/describe/class.hpp>

#include <functional>
#include <optional>
#include <string>

#include "skerry/events/dead_letter.h"

namespace skerry::platform {

/// A letter must match every field that is set.
struct LetterFilter {
  /// A final "*" matches any rest.
  std::optional<std::string> type = {};
  std::optional<std::string> key = {};
  /// As events::dead_reason_name() gives it.
  std::optional<std::string> reason = {};
  /// A part of the error, in any case.
  std::optional<std::string> error = {};
  /// The letter died in [from, to). Each is a time in RFC 3339, or a duration before now.
  std::optional<std::string> from = {};
  std::optional<std::string> to = {};

  friend bool operator==(const LetterFilter&, const LetterFilter&) = default;
};
BOOST_DESCRIBE_STRUCT(LetterFilter, (), (type, key, reason, error, from, to))

using LetterPredicate = std::function<bool(const events::DeadLetter&)>;

/// Fails with INVALID_ARGUMENT, naming the field. An empty text is invalid: an unset variable must not select all.
Result<LetterPredicate> predicate_of(const LetterFilter& filter, events::Time now);

}  // namespace skerry::platform
