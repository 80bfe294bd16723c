// SPDX-License-Identifier: Apache-2.0
//
// The single fields of a document, as `skerry ctl config set` changes them and `put` removes them.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "skerry/base/result.h"
#include "skerry/config/document.h"

namespace skerry::cmd {

/// The JSON text of `current` after each FIELD=VALUE. Fails for another format, whose comments would be lost.
Result<std::string> assign_fields(const std::optional<config::Document>& current,
                                  const std::vector<std::string>& assignments);

/// The paths of the fields that the served form `before` has and `after` lacks.
std::vector<std::string> removed_fields(std::string_view before, std::string_view after);
/// Names them on standard error.
void report_removed_fields(std::string_view before, std::string_view after);

}  // namespace skerry::cmd
