// SPDX-License-Identifier: Apache-2.0
//
// Decides whether a new version is worse than the old one, or than the service was before the release. Pure. It is
// asked twice a second about every operation, so it asks for more evidence the more operations there are: chance
// alone rolls back fewer than one of 1,000 releases.
#pragma once

#include <optional>
#include <string>

#include "platform/release/outcomes.h"
#include "platform/release/release_request.h"

namespace skerry::platform::release {

struct Evidence {
  /// The old version until the migrations: since its start, and in the last seconds.
  Operations earlier = {};
  Operations recent = {};
  /// Since the migrations.
  Operations old_version = {};
  Operations new_version = {};
  /// In the present step. The old version's part is unset unless chance divides the requests between the two.
  std::optional<Operations> old_in_step = {};
  Operations new_in_step = {};
  /// Whether the release has run migrations.
  bool has_migrated = false;
};

struct Regression {
  /// Such as "GET /orders failed 12 of 14 times, against 0 of 130 with the old version".
  std::string text;
  /// Whether the old version has it too, so that a rollback will not end it.
  bool is_shared = false;
};

std::optional<Regression> find_regression(const Evidence& evidence, const Tolerances& tolerances);

/// A difference that is unlikely to be chance, and may be proved by watching longer.
std::optional<std::string> find_suspicion(const Evidence& evidence, const Tolerances& tolerances);

/// What has become worse for the old version since the migrations.
std::optional<std::string> find_damage(const Evidence& evidence, const Tolerances& tolerances);

}  // namespace skerry::platform::release
