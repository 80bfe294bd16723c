// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/schema/schema_command.h"

#include <cstdio>

#include "platform/project/project_file.h"
#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {

int print_schema() { return print_to(stdout, "{}\n", platform::project_file_schema()) ? 0 : 1; }

}  // namespace skerry::cmd
