// SPDX-License-Identifier: Apache-2.0
#include "cmd/skerry/check/check_command.h"

#include <cstdio>

#include "platform/dev/project_check.h"
#include "platform/settings/settings_document.h"
#include "platform/settings/yaml_positions.h"
#include "skerry/async/runtime.h"
#include "skerry/base/internal/standard_streams.h"
#include "skerry/telemetry/telemetry.h"

namespace skerry::cmd {

int run_check(const std::string& project_file) {
  telemetry::Telemetry telemetry({.service = "gateway"});
  Runtime runtime({.workers = 1});
  const Result<platform::ExaminedProject> examined = runtime.run([&]() -> Task<platform::ExaminedProject> {
    const telemetry::AttachTelemetry attached(telemetry);
    co_return co_await platform::check_project(project_file);
  });
  if (!examined) {
    print_to(stderr, "{}\n", examined.error().message());
    return 2;
  }
  const auto& [project, mistakes] = *examined;
  if (!project.warnings.empty()) {
    print_to(stderr, "{}\n", platform::located_lines("warning: " + project_file, project.text, project.warnings));
  }
  if (mistakes.empty()) return print_to(stdout, "{} is valid\n", project_file) ? 0 : 1;
  print_to(stderr, "{}\n{} has {}{} mistake{}\n", platform::located_lines(project_file, project.text, mistakes),
           project_file, mistakes.size() < platform::kMaxMistakes ? "" : "at least ", mistakes.size(),
           mistakes.size() == 1 ? "" : "s");
  return 2;
}

}  // namespace skerry::cmd
