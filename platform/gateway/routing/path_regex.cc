// SPDX-License-Identifier: Apache-2.0
#include "platform/gateway/routing/path_regex.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstdint>
#include <map>

namespace skerry::platform::gateway {
namespace {

/// The work per byte of a path is in proportion to the instructions at worst.
constexpr int kMaxRegexInstructions = 1000;
/// For an expression's program and its cache of states.
constexpr std::int64_t kMaxRegexBytes = 128 * 1024;

/// Reads bytes, and lets "." match a line break: no path may slip past ".*" to a less protected route.
std::unique_ptr<const RE2> new_expression(const std::string& text, bool is_case_sensitive) {
  RE2::Options options(RE2::Latin1);
  options.set_dot_nl(true);
  options.set_log_errors(false);
  options.set_max_mem(kMaxRegexBytes);
  options.set_case_sensitive(is_case_sensitive);
  return std::make_unique<const RE2>(text, options);
}

bool match_key(const RE2& expression, std::string_view key, std::vector<re2::StringPiece>* parts = nullptr) {
  const re2::StringPiece text(key.data(), key.size());
  const auto match = [&](std::size_t size) {
    return expression.Match(text.substr(0, size), 0, size, RE2::ANCHOR_BOTH, parts ? parts->data() : nullptr,
                            parts ? static_cast<int>(parts->size()) : 0);
  };
  return match(key.size()) || (key.size() > 1 && key.ends_with('/') && match(key.size() - 1));
}

}  // namespace

PathRegex::PathRegex(const std::string& text, std::string identity)
    : exact_(new_expression(text, true)), any_case_(new_expression(text, false)), identity_(std::move(identity)) {
  if (!exact_->ok()) return;
  const std::map<int, std::string>& named = exact_->CapturingGroupNames();
  for (int group = 1; group <= exact_->NumberOfCapturingGroups(); ++group)
    names_.push_back(named.contains(group) ? named.at(group) : std::to_string(group));
}

PathRegex::~PathRegex() = default;

Result<std::shared_ptr<const PathRegex>> PathRegex::compile(const std::string& text, std::string identity) {
  std::shared_ptr<const PathRegex> made(new PathRegex(text, std::move(identity)));
  for (const RE2* expression : {made->exact_.get(), made->any_case_.get()}) {
    if (expression->error_code() == RE2::ErrorPatternTooLarge || expression->ProgramSize() > kMaxRegexInstructions)
      return fail(Error::invalid_argument("the expression is too large; use + or * in place of large counts"));
    if (!expression->ok()) {
      return fail(Error::invalid_argument(
          "{}; use RE2's syntax, which has no look-around or back-references, and names a group as (?P<name>...)",
          expression->error()));
    }
  }
  return made;
}

Result<std::shared_ptr<const PathRegex>> PathRegex::make(const std::string& text) { return compile(text, "~" + text); }

Result<std::shared_ptr<const PathRegex>> PathRegex::for_suffix(std::string_view name, std::string_view suffix) {
  const std::string value = name.empty() ? "[^/]+" : fmt::format("(?P<{}>[^/]+)", name);
  return compile(".*/" + value + RE2::QuoteMeta({suffix.data(), suffix.size()}), std::string(suffix));
}

bool PathRegex::matches(std::string_view key) const { return match_key(*exact_, key); }

bool PathRegex::matches_value(std::string_view value) const {
  return RE2::FullMatch({value.data(), value.size()}, *exact_);
}

bool PathRegex::matches_in_any_case(std::string_view key) const { return matches(key) || match_key(*any_case_, key); }

bool PathRegex::has_group(std::string_view name) const { return std::ranges::count(names_, name) > 0; }

std::vector<std::pair<std::string, std::string_view>> PathRegex::groups(std::string_view key) const {
  std::vector<std::pair<std::string, std::string_view>> groups;
  std::vector<re2::StringPiece> parts(names_.size() + 1);
  if (names_.empty() || !match_key(*exact_, key, &parts)) return groups;
  for (std::size_t i = 0; i < names_.size(); ++i)
    groups.emplace_back(names_[i], std::string_view(parts[i + 1].data(), parts[i + 1].size()));
  return groups;
}

}  // namespace skerry::platform::gateway
