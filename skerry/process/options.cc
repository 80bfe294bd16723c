// SPDX-License-Identifier: Apache-2.0
#include "skerry/process/options.h"

#include <cstdlib>

namespace skerry {

std::optional<std::string> process_variable(const std::string& name) {
  const char* value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): the library never sets a variable
  return value == nullptr ? std::nullopt : std::optional<std::string>(value);
}

}  // namespace skerry
