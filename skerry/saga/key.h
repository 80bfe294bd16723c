// SPDX-License-Identifier: Apache-2.0
//
// Key identifies one unit of work in a saga: the run of a step, or one of its compensations. Its text is the
// idempotency key passed to the participant, and matches replies to steps. All attempts use the same key.
//
//   Key{"o17", "charge"}.text()        "o17/charge"
//   Key{"o17", "charge", 1}.text()     "o17/charge/compensate"
//   Key{"o17", "charge", 2}.text()     "o17/charge/compensate/2"
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::saga {

inline constexpr std::size_t kMaxIdBytes = 200;
inline constexpr std::size_t kMaxStepNameBytes = 64;
/// The maximum number of compensations of one step. See Key::round.
inline constexpr int kMaxRounds = 100;

struct Key {
  std::string saga;
  std::string step;
  /// 0 for the step's run, n for its nth compensation. A step is compensated again only if its success is reported
  /// after the previous compensation. That needs a new key, or the participant would drop it as a duplicate.
  int round = 0;

  std::string text() const;
  bool compensates() const { return round > 0; }
  /// Parses the result of text(). Errors: INVALID_ARGUMENT.
  static Result<Key> parse(std::string_view text);

  friend bool operator==(const Key&, const Key&) = default;
};

/// A valid id is 1 to kMaxIdBytes bytes of UTF-8 without control characters.
bool valid_id(std::string_view id);
/// A valid name is a lower-case letter followed by lower-case letters, digits, `_` and `-`. "compensate" is reserved.
bool valid_step_name(std::string_view name);

}  // namespace skerry::saga
