// SPDX-License-Identifier: Apache-2.0
//
// The output of `skerry ctl config` for people. The functions are pure.
#pragma once

#include <string>
#include <vector>

#include "skerry/config/archive.h"

namespace skerry::cmd {

std::string documents_text(const std::vector<config::DocumentInfo>& documents);
std::string history_text(const std::vector<config::Change>& changes);
std::string config_status_text(const config::DocumentStatus& status);
std::string archive_text(const config::Archive& archive);
std::string import_text(const config::ImportResult& result);
/// Says which of the running instances the gray release selects, and warns if it cannot be judged.
std::string gray_selection_text(const config::DocumentStatus& status);

}  // namespace skerry::cmd
