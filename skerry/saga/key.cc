// SPDX-License-Identifier: Apache-2.0
#include "skerry/saga/key.h"

#include <algorithm>

#include "skerry/base/internal/number.h"
#include "skerry/base/utf8.h"

namespace skerry::saga {
namespace {

constexpr std::string_view kCompensate = "compensate";

Error bad_key(std::string_view text, std::string_view why) {
  return Error::invalid_argument("invalid saga step key \"{}\": {}", text.substr(0, kMaxIdBytes), why);
}

/// Removes and returns the last segment of `text`. Returns empty if there is no separator.
std::string_view take_last(std::string_view& text) {
  const auto slash = text.rfind('/');
  if (slash == std::string_view::npos) return {};
  const std::string_view last = text.substr(slash + 1);
  text = text.substr(0, slash);
  return last;
}

/// Accepts only the format that text() writes: no sign, no leading zero, at least 2.
int parse_round(std::string_view text) {
  const int round = parse_number<int>(text).value_or(0);
  return round >= 2 && round <= kMaxRounds && text.front() != '0' ? round : 0;
}

}  // namespace

std::string Key::text() const {
  if (round == 0) return fmt::format("{}/{}", saga, step);
  if (round == 1) return fmt::format("{}/{}/{}", saga, step, kCompensate);
  return fmt::format("{}/{}/{}/{}", saga, step, kCompensate, round);
}

Result<Key> Key::parse(std::string_view text) {
  Key key;
  std::string_view rest = text;
  std::string_view last = take_last(rest);
  // A step's name begins with a letter, so a number at the end is a round.
  if (!last.empty() && last.front() >= '0' && last.front() <= '9') {
    key.round = parse_round(last);
    if (key.round == 0) return fail(bad_key(text, "the round number is malformed"));
    last = take_last(rest);
    if (last != kCompensate) return fail(bad_key(text, "only compensations have rounds"));
  }
  if (last == kCompensate) {
    key.round = std::max(key.round, 1);
    last = take_last(rest);
  }
  if (!valid_step_name(last)) return fail(bad_key(text, "it must end with a step name"));
  if (!valid_id(rest)) return fail(bad_key(text, "it must start with a saga id"));
  key.saga = rest;
  key.step = last;
  return key;
}

bool valid_id(std::string_view id) {
  const auto control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; };
  if (id.empty() || id.size() > kMaxIdBytes || std::ranges::any_of(id, control)) return false;
  return is_utf8(id);
}

bool valid_step_name(std::string_view name) {
  const auto letter = [](char c) { return c >= 'a' && c <= 'z'; };
  const auto inner = [&](char c) { return letter(c) || (c >= '0' && c <= '9') || c == '_' || c == '-'; };
  if (name.empty() || name.size() > kMaxStepNameBytes || name == kCompensate) return false;
  return letter(name.front()) && std::ranges::all_of(name, inner);
}

}  // namespace skerry::saga
