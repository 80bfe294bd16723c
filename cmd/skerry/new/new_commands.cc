// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/new/new_commands.h"

#include "skerry/base/internal/standard_streams.h"

namespace skerry::cmd {
namespace {

int report_scaffold(std::string_view command, const Result<std::string>& steps) {
  if (steps) {
    print_to(stdout, "{}", *steps);
    return 0;
  }
  print_to(stderr, "skerry {}: {}\n", command, steps.error().message());
  return steps.error().code() == Code::kInvalidArgument ? 2 : 1;
}

}  // namespace

int run_new(const platform::scaffold::NewOptions& options) {
  if (Result<> created = create_project(options, {}); !created) return report_scaffold("new", fail(std::move(created)));
  return report_scaffold("new", first_steps(options));
}

int run_add(const platform::scaffold::AddOptions& options) {
  std::error_code failed;
  const std::filesystem::path here = std::filesystem::current_path(failed);
  if (failed) return report_scaffold("add", fail(system_error(failed.value(), "cannot find the current directory")));
  return report_scaffold("add", add_service(options, here));
}

}  // namespace skerry::cmd
