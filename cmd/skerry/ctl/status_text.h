// SPDX-License-Identifier: Apache-2.0
//
// Terminal text for the responses of /api/overview, /api/search and /api/changes. Each function fails if `json` is not
// such a response. Pure.
#pragma once

#include <string>
#include <string_view>

#include "skerry/base/result.h"

namespace skerry::cmd {

/// `dashboard` is the URL to which the links are relative.
Result<std::string> overview_text(std::string_view json, std::string_view dashboard);
Result<std::string> search_text(std::string_view json, std::string_view dashboard);
Result<std::string> changes_text(std::string_view json);
Result<std::string> timeline_text(std::string_view json);
Result<std::string> resources_text(std::string_view json);
Result<std::string> objectives_text(std::string_view json);

}  // namespace skerry::cmd
