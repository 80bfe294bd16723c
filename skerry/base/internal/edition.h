// SPDX-License-Identifier: Apache-2.0
//
// An edition selects, all at once, the behaviours that are better than the released ones but could surprise a working
// system. edition_table.cc lists each such change under a name, and the code that makes the change asks has(NAME).
//
// A process has one edition: that of its project file, else the EDITION that it was built with, else SKERRY_EDITION.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::edition {

/// kNone is the behaviour of release 0.2.
enum class Edition : std::uint16_t { kNone = 0, k2027 = 2027 };

inline constexpr Edition kLatest = Edition::k2027;
inline constexpr const char* kVariable = "SKERRY_EDITION";

/// The part of a system that a change affects. kService stands for programs that are written with the library.
enum class Part : std::uint8_t { kBuild, kService, kGateway, kTelemetry, kPlatform };

struct Change {
  Edition since;
  Part part;
  /// For a change with a `value`, the path of a key in the project file, or an environment variable.
  std::string_view name;
  /// The new behaviour in a sentence or two, for `skerry check` and the manual.
  std::string_view effect;
  /// The new default of the key, as YAML, or of the variable.
  std::string_view value = {};
};

std::span<const Change> changes();

/// Whether the edition of this process includes the change. The name must be in the table. It is looked up in a hash
/// map, so ask once where a request would ask often. Thread-safe.
bool has(std::string_view name);
/// The `value` of the change, if the edition of this process includes it.
std::optional<std::string_view> default_of(std::string_view name);

/// Reads "2027", or "none" or an empty text for kNone.
Result<Edition> parse(std::string_view text);
std::string_view name_of(Edition edition);

/// The edition of this process. Ends the process with a message if that depends on an invalid SKERRY_EDITION.
Edition current();
/// The edition of a process that has no project file, or one without the key.
Result<Edition> of_program();
/// Accepts "2027" and an empty text. Refuses any other value with a pointer to the changelog.
Result<void> check(std::string_view text);
/// The same for the variable SKERRY_EDITION.
Result<void> check_variable();
/// Replaces the edition of this process. Call it before anything that depends on the edition is created.
void select(Edition edition);

/// Until the end of a test, the process behaves as if it had been built with this edition.
class Scoped {
 public:
  explicit Scoped(Edition edition = kLatest);
  ~Scoped();
  Scoped(const Scoped&) = delete;
  Scoped& operator=(const Scoped&) = delete;

 private:
  int previous_selected_;
  int previous_scoped_;
};

}  // namespace skerry::edition
