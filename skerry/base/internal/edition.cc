// SPDX-License-Identifier: Apache-2.0
#include "skerry/base/internal/edition.h"

#include <fmt/core.h>

#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <unordered_map>
#include <utility>

#include "skerry/base/check.h"
#include "skerry/base/internal/text.h"

// CMake's EDITION links a definition into the program, such as "2027".
extern "C" [[gnu::weak]] const char skerry_built_edition[];

namespace skerry::edition {
namespace {

constexpr int kUndecided = -1;
constinit std::atomic<int> selected_edition{kUndecided};
constinit std::atomic<int> scoped_edition{kUndecided};

const Change& change_named(std::string_view name) {
  // Never destroyed, because threads may still ask while the process exits.
  static const auto* const by_name = [] {
    auto* map = new std::unordered_map<std::string_view, const Change*>();  // tidy: allow(new) see above
    for (const Change& change : changes()) map->emplace(change.name, &change);
    return map;
  }();
  const auto found = by_name->find(name);
  SKERRY_CHECK(found != by_name->end(), "the table of editions has no change of this name");
  return *found->second;
}

}  // namespace

bool has(std::string_view name) { return current() >= change_named(name).since; }

std::optional<std::string_view> default_of(std::string_view name) {
  return has(name) ? std::optional(change_named(name).value) : std::nullopt;
}

Result<Edition> parse(std::string_view text) {
  text = trim(text);
  if (text.empty()) return Edition::kNone;
  for (const Edition edition : {Edition::kNone, Edition::k2027}) {
    if (text == name_of(edition)) return edition;
  }
  return fail(Error::invalid_argument("unknown edition \"{}\"; write {} or none, or upgrade Skerry for a later one",
                                      text, name_of(kLatest)));
}

std::string_view name_of(Edition edition) { return edition == Edition::k2027 ? "2027" : "none"; }

Result<Edition> of_program() {
  if (const int scoped = scoped_edition.load(); scoped != kUndecided) return static_cast<Edition>(scoped);
  if (skerry_built_edition != nullptr) return parse(skerry_built_edition);
  const char* text = std::getenv(kVariable);  // NOLINT(concurrency-mt-unsafe): nothing sets it once threads run
  Result<Edition> edition = parse(text != nullptr ? text : "");
  if (!edition) return fail(std::move(edition).error().annotate(kVariable));
  return edition;
}

Edition current() {
  int selected = selected_edition.load(std::memory_order_relaxed);
  if (selected != kUndecided) return static_cast<Edition>(selected);
  const Result<Edition> edition = of_program();
  if (!edition) {
    // Running on would leave the protections off that the operator asked for.
    fmt::print(stderr, "{}\n", edition.error().message());
    std::_Exit(2);
  }
  const bool is_first = selected_edition.compare_exchange_strong(selected, std::to_underlying(*edition));
  return is_first ? *edition : static_cast<Edition>(selected);
}

void select(Edition edition) { selected_edition.store(std::to_underlying(edition)); }

Scoped::Scoped(Edition edition)
    : previous_selected_(selected_edition.exchange(std::to_underlying(edition))),
      previous_scoped_(scoped_edition.exchange(std::to_underlying(edition))) {}

Scoped::~Scoped() {
  scoped_edition.store(previous_scoped_);
  selected_edition.store(previous_selected_);
}

}  // namespace skerry::edition
