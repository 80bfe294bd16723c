// SPDX-License-Identifier: Apache-2.0
#include "platform/child/executable.h"

#include <unistd.h>

#include <filesystem>
#include <sstream>

namespace skerry::platform {

Result<std::string> find_executable(const std::string& name, const Environment& variables, const std::string& folder) {
  std::istringstream directories(variables.contains("PATH") ? variables.at("PATH") : "/usr/bin:/bin");
  if (name.contains('/')) directories.str(".");
  for (std::string directory; std::getline(directories, directory, ':');) {
    const std::filesystem::path path = std::filesystem::path(folder) / directory / name;
    std::error_code ignored;
    if (::access(path.c_str(), X_OK) == 0 && std::filesystem::is_regular_file(path, ignored)) return path.string();
  }
  return fail(Error::not_found("there is no executable \"{}\" in {}; install it, or correct the command", name,
                               name.contains('/') ? folder : "PATH"));
}

}  // namespace skerry::platform
