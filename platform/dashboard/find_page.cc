// SPDX-License-Identifier: Apache-2.0
#include "platform/dashboard/find_page.h"

#include <system_error>

#include "platform/dashboard/page/page_files.h"

namespace skerry::platform::dashboard {

std::filesystem::path find_page(const std::filesystem::path& program) {
  const std::filesystem::path folder = program.parent_path();
  std::filesystem::path installed = (folder / ".." / "share" / "skerry" / "dashboard").lexically_normal();
  std::error_code error;
  if (std::filesystem::is_regular_file(installed / kIndexName, error)) return installed;
  const std::filesystem::path sources = (folder / ".." / ".." / "..").lexically_normal();
  if (std::filesystem::is_regular_file(sources / "web" / "package.json", error)) return sources / "web" / "dist";
  return installed;
}

}  // namespace skerry::platform::dashboard
